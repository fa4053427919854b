import { seededRandom } from '../random.ts';

/** Writes a configuration as YAML, with a seeded choice among the spellings that Envoy accepts for each part. */
export function respell(config: unknown, seed: number): string {
  const random = seededRandom(seed);
  const pick = (...choices: string[]) => choices[random(choices.length)] ?? '';
  const write = (value: unknown, field: string): string => {
    if (field === 'metadata') return JSON.stringify(value);
    if (Array.isArray(value)) {
      const items = value.map((item) => write(item, field)).join(', ');
      return pick(`[${items}]`, value.length === 1 ? items : `[${items}]`, `[[${items}]]`);
    }
    if (typeof value !== 'object' || value === null) return pick(...spellingsOf(value, field));
    const { '@type': type, ...rest } = value as Record<string, unknown>;
    if (type !== undefined && random(2) === 0) {
      const wrapper = `type.googleapis.com/${pick('xds.type.v3', 'udpa.type.v1')}.TypedStruct`;
      return `{ "@type": ${wrapper}, type_url: ${JSON.stringify(type)}, value: ${write(rest, field)} }`;
    }
    const members = Object.entries(value)
      .filter(([, one]) => one !== undefined)
      .map(([key, one]) => `"${pick(key, camelCase(key))}": ${write(one, key)}`);
    if (random(4) === 0) members.push('!ignore notes: { common_tls_context: {} }');
    return `{ ${members.join(',\n ')} }`;
  };
  return write(config, '');
}

const enumNumbers: Readonly<Record<string, number>> = {
  ACCEPT_UNTRUSTED: 1,
  DELTA_GRPC: 3,
  DNS: 2,
  GRPC: 2,
  URI: 3,
};

function spellingsOf(value: unknown, field: string): string[] {
  if (value === true)
    return [
      'true',
      '"true"',
      'yes',
      't',
      '"1"',
      'On',
      ...(field === 'require_client_certificate' ? ['{ value: true }'] : []),
    ];
  if (typeof value !== 'string') return [JSON.stringify(value)];
  if (/^\d+s$/.test(value)) return [value, `{ seconds: ${value.slice(0, -1)} }`];
  const number = enumNumbers[value];
  return number === undefined
    ? [JSON.stringify(value)]
    : [value, value.toLowerCase(), `${number}`, `"${number}"`];
}

function camelCase(key: string): string {
  if (key.includes('.')) return key;
  return key.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
