import { isMap, isNode, isScalar, parse, parseDocument, stringify, type Pair } from 'yaml';
import { poolAnnotation } from '../../mesh/webhook/pod-spec.ts';
import { annotationsSchema } from '../../mesh/webhook/pod-options.ts';
import {
  code,
  fieldsOf,
  prose,
  table,
  typeOf,
  withoutRowsOf,
  type JsonSchema,
} from './markdown.ts';

/**
 * Returns the page of the chart's values, each with the comment above it. A block in which no key has a comment gets one row. Throws if a
 * row has no comment.
 */
export function chartValuesPage(values: string): string {
  const document = parseDocument(values, { merge: true });
  const rowsOf = (map: unknown, path: readonly string[]): string[][] =>
    pairsOf(map).flatMap(({ key, value, comment }) => {
      const own = [...path, key];
      const name = own.join('.');
      if (hasComments(value))
        return [
          ...(comment === '' ? [] : [[code(name), 'see below', prose(comment)]]),
          ...rowsOf(value, own),
        ];
      if (comment === '')
        throw new Error(`manifests/chart/values.yaml must have a comment above ${name}`);
      const initial: unknown = isNode(value) ? value.toJS(document) : value;
      const shown = stringify(initial, { collectionStyle: 'flow', lineWidth: 0 }).trim();
      return [[code(name), code(shown), prose(comment)]];
    });
  return `# Chart values

The values of the [Helm chart](../helm.md).${prose(document.commentBefore ?? '')}

${table(['value', 'default', 'meaning'], rowsOf(document.contents, []))}`;
}

function pairsOf(map: unknown): { key: string; value: unknown; comment: string }[] {
  if (!isMap(map)) return [];
  return map.items.map(({ key, value }: Pair, index) => ({
    key: String(key),
    value,
    // The parser gives the comment above a block's first key to the block.
    comment: (isScalar(key) && key.commentBefore) || (index === 0 && map.commentBefore) || '',
  }));
}

function hasComments(map: unknown): boolean {
  return pairsOf(map).some(({ value, comment }) => comment !== '' || hasComments(value));
}

export function resourcesPage(definitions: readonly string[]): string {
  const sections = definitions.map((text) => {
    const { group, names, scope, versions } = (parse(text) as { spec: Definition }).spec;
    const [{ name: version, schema }] = versions;
    const { description = '', properties = {} } = schema.openAPIV3Schema;
    const rows = fieldsOf({ properties })
      .filter(
        ([[first], field]) =>
          (first === 'spec' || first === 'status') && field.description !== undefined,
      )
      .map(([path, field]) => [
        code(path.join('.')),
        typeOf(field),
        prose(field.description ?? ''),
      ]);
    return `## ${names.kind}

${prose(description)} Its \`apiVersion\` is \`${group}/${version}\`, and it ${scope === 'Cluster' ? 'has no' : 'belongs to a'} namespace.

${table(['field', 'type', 'meaning'], rows)}`;
  });
  const policy = sections.find((text) => text.startsWith('## MeshPolicy\n')) ?? '';
  const shortened = sections.map((text) =>
    text.startsWith('## ClusterMeshPolicy\n')
      ? withoutRowsOf(text, policy, '[MeshPolicy](#meshpolicy)')
      : text,
  );
  return `# Custom resources

See [mesh policies](../mesh-policy.md) and [registration](../registration.md) for how to use them.

${shortened.join('\n\n')}`;
}

interface Definition {
  readonly group: string;
  readonly scope: string;
  readonly names: { readonly kind: string };
  readonly versions: readonly [
    { readonly name: string; readonly schema: { readonly openAPIV3Schema: JsonSchema } },
  ];
}

export function labelsPage(): string {
  const annotations = Object.entries(annotationsSchema.shape).map(([name, { description }]) => {
    if (description === undefined) throw new Error(`annotation ${name} has no description`);
    return [code(name), prose(description)];
  });
  return `# Labels and annotations

Compose services have [labels of their own](../compose.md#labels-of-a-service).

## Labels

${table(
  ['label', 'on', 'effect'],
  [
    [
      '`sigil/mesh`',
      'a namespace',
      '`permissive` or `strict` gives its new pods a sidecar; see [the mesh](../mesh.md#add-a-namespace)',
    ],
    [
      '`sigil/mesh`',
      'a pod of such a namespace',
      '`permissive` or `strict` replaces the mode of the namespace, and `disabled` leaves the pod out',
    ],
    [
      '`sigil/register`',
      'a namespace',
      '`false` gives its service accounts no [automatic identity](../registration.md)',
    ],
  ],
)}

## Annotations

Set them on a pod, or on its namespace as a default. They apply to new pods. The webhook refuses a pod with a wrong or unknown one. Ports are
written as \`9090,8000-8010\`.

${table(['annotation', 'effect'], annotations)}

## Annotation of a Service

\`${poolAnnotation}\` names ports of the Service, by number or name and separated by commas. Callers send their HTTP requests to those
over a [pool of kept connections](../mesh-http.md#pool-the-requests-of-clients-without-keep-alive). It applies at once.`;
}
