import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { blankList, blankMap, parseAgentPathTemplate } from './agent-path-template.ts';

const blank = { ID: '', Subject: { Name: '' }, Names: blankList, Tags: blankMap };
const parse = (text: string) => parseAgentPathTemplate(text, blank);

for (const [text, rule] of [
  ['/{{ .Id }}/{{ .Id }}', 'field Id must be one of ID, Subject, Names, Tags'],
  ['/{{ lower (.Subject.ID | trim) }}', 'field ID must be one of Name'],
  ['/{{ with .Subject }}{{ .ID }}{{ end }}', 'field ID must be one of Name'],
  ['/{{ if .ID }}a{{ else }}{{ .Subject.X }}{{ end }}', 'field X must be one of Name'],
  ['/{{ range .Names }}{{ $.Subject.X }}{{ end }}', 'field X must be one of Name'],
  ['/{{ .Names.First }}', 'field First is read from a value that has no fields'],
  ['nodes/{{ .ID }}', 'must begin with a slash'],
] as const)
  test(`parseAgentPathTemplate warns about ${text}`, () => {
    assert.deepEqual(parse(text).warnings, [
      { key: 'agent_path_template', message: `${rule}; nodes will be refused` },
    ]);
  });

test('parseAgentPathTemplate warns when a leading zero changes the value of a number', () => {
  const { warnings } = parse('/{{ trunc 010 .ID }}{{ trunc 07 .ID }}{{ printf "010" 10 }}/010');
  assert.deepEqual(
    warnings.map(({ message }) => message),
    ['010 is octal and means 8; write 10 to keep the agent IDs of Sigil 0.1.0'],
  );
});

test('parseAgentPathTemplate does not warn about map keys, variables or a rebound dot', () => {
  for (const text of [
    '/{{ .Tags.Any }}',
    '{{ $s := .Subject }}/{{ $s.Name }}',
    '/{{ with .Subject }}{{ .Name }}{{ $.ID }}{{ else }}{{ .ID }}{{ end }}',
  ])
    assert.deepEqual(parse(text).warnings, [], text);
});

test('agentId fails on a missing key unless index reads it, as in SPIRE', () => {
  const idOf = (text: string) => parse(text).agentId(parseTrustDomain('demo.test'), blank);
  assert.throws(() => idOf('/{{ .Tags.Team | default "none" }}'), /key Team/);
  assert.equal(
    idOf('/{{ index .Tags "Team" | default "none" }}'),
    'spiffe://demo.test/spire/agent/none',
  );
});

const pathOf = (action: string) =>
  parse(`/x{{ ${action} }}`)
    .agentId(parseTrustDomain('demo.test'), { ...blank, ID: 'web-07.eu.example' })
    .replace('spiffe://demo.test/spire/agent/x', '');

for (const [action, expected] of [
  ['substr 4 6 .ID', '07'],
  ['substr -1 3 .ID', 'web'],
  ['substr 10 99 .ID', 'example'],
  ['.ID | splitList "." | first', 'web-07'],
  ['.ID | splitList "." | last', 'example'],
  ['first .Names | default "none"', 'none'],
  ['b64enc "web"', 'd2Vi'],
  ['.ID | trimPrefix "web-" | trimPrefix "eu"', '07.eu.example'],
  ['.ID | trimSuffix ".example" | trimSuffix "07"', 'web-07.eu'],
  ['trimAll "-_" "_-a-b-"', 'a-b'],
  ['trunc -7 .ID', 'example'],
  ['substr 10 -1 .ID', 'example'],
  ['default "none" .ID', 'web-07.eu.example'],
  ['hasPrefix "eu" .ID', 'false'],
  ['dir "a/b" | replace "/" "_"', 'a'],
  ['regexFind "[0-9]+" .ID', '07'],
  ['regexFind "z" .ID', ''],
  ['regexReplaceAll "^(?P<app>[a-z]+)-([0-9]+).*" .ID "${2}_$app"', '07_web'],
  ['regexReplaceAll "(web)" "web" "$1x-$9"', '-'],
  ['regexReplaceAll "a*" "baac" "-"', '-b-c-'],
  ['ternary "a" "b" (hasPrefix "web" .ID)', 'a'],
  ['ternary "a" "b" (hasSuffix "web" .ID)', 'b'],
  ['contains ".eu." .ID', 'true'],
  ['regexMatch "^eu" .ID', 'false'],
  ['mustRegexReplaceAllLiteral "(w)" "w" "$1" | len', '2'],
  ['list (base "/a/b/") (base "") (base "//" | len) | join "_"', 'b_._1'],
  ['dir "/a/b/" | replace "/" "_"', '_a_b'],
  ['clean "a//b/../c/" | replace "/" "_"', 'a_c'],
  ['print (ext "a.b.c") (ext "a.b/c") (isAbs "a")', '.cfalse'],
  ['coalesce "" 0 "a" "b"', 'a'],
  ['list (empty "") (all 1 "") (any 0 1) | join "_"', 'true_false_true'],
  ['toString 12 | trunc 1', '1'],
  ['list "b" "" "a" "b" | compact | uniq | join ""', 'ba'],
  ['list 1 2 3 4 | rest | mustInitial | reverse | join ""', '32'],
  ['concat (append (list 2) 3) (prepend (tuple 1) 10) | sortAlpha | join "_"', '1_10_2_3'],
  ['without (list 1 2 3) 1 3 | toStrings | has "2"', 'true'],
  ['print (get (dict "a" "b") "a") (get (dict "a" "b") "c") (hasKey (dict "a" "") "a")', 'btrue'],
  ['pick (dict "a" 1 "b" 2) "b" | keys | join ""', 'b'],
  ['omit (dict "a" 1 "b" 2) "b" | values | join ""', '1'],
  ['pluck "a" (dict "a" 1) (dict) (dict "a" 2) | join ""', '12'],
  ['dig "a" "b" "none" (dict "a" (dict "b" "c"))', 'c'],
  ['dig "a" "b" "none" (dict)', 'none'],
  ['slice .ID 0 3', 'web'],
  ['kebabcase "HTTPServer2 http2xx"', 'http-server2-http-2xx'],
  ['snakecase .ID', 'web_07.eu.example'],
  ['camelcase "HTTP_server__a"', 'HttpServer_A'],
  ['print (title .ID) (untitle "AB") (swapcase "aB") (initials "a bc")', 'Web-07.Eu.ExampleaBAbab'],
  ['print (abbrev 6 .ID) (abbrevboth 7 9 .ID)', 'web......eu....'],
  ['wrapWith 3 "_" "ab cdefg"', 'ab_cde_fg'],
  ['wrap 3 "ab cdefg h" | nindent 1 | replace "\\n" "_" | replace " " "-"', '_-ab_-cdefg_-h'],
  ['cat (repeat 2 "a") (plural "b" "c" 2) (seq 5 -2 1) | nospace', 'aac531'],
  ['print (quote "a" 1) (squote "b") | len', '10'],
  ['print (b32enc "hello") (b32dec "MFRA====") (b64dec "YQ==")', 'NBSWY3DPaba'],
  ['adler32sum "Wikipedia"', '300286872'],
  ['regexFindAll "[a-z]+" .ID 2 | join "_"', 'web_eu'],
  ['mustRegexSplit (regexQuoteMeta ".") .ID 2 | join "_"', 'web-07_eu.example'],
  ['mustSlice (list 1 2 3 4) 1 | chunk 2 | first | join ""', '23'],
  ['unset (set (dict "a" 1) "b" 2) "a" | keys | join ""', 'b'],
  ['merge (dict "a" 1 "b" "") (dict "a" 2 "b" 3) | values | sortAlpha | join ""', '13'],
  ['mergeOverwrite (dict "a" (dict "b" 1 "c" 2)) (dict "a" (dict "b" 3)) | dig "a" "b" 0', '3'],
] as const)
  test(`the template action ${action} gives "${expected}", as in sprig`, () =>
    assert.equal(pathOf(action), expected));

test('agentId fails on an out-of-range substr and on an invalid regular expression', () => {
  assert.throws(() => pathOf('substr 40 50 .ID'), /substr beyond its text/);
  assert.throws(() => pathOf('regexFind "(" .ID'), /wrong regular expression/);
});

test('agentId fails for a path that would continue the segment "agent"', () => {
  assert.throws(
    () => parse('s/{{ .ID }}').agentId(parseTrustDomain('demo.test'), { ...blank, ID: 'a' }),
    /path must have a leading slash/,
  );
});

test('agentId fails with the reason passed to the fail function', () => {
  assert.throws(() => pathOf('fail "no team"'), /template fails: no team/);
});

test('a template cannot change the data of the node or make a huge text', () => {
  assert.throws(() => pathOf('set .Tags "a" "b"'), /other than a dictionary from dict/);
  assert.throws(() => pathOf('repeat 1000000 .ID'), /length outside/);
  assert.throws(() => pathOf('seq 1 1000000'), /seq for more than/);
  assert.throws(() => pathOf('b64dec "!"'), /not base64/);
});
