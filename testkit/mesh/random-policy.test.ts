import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { isJsonObject } from '../../common/text/json-object.ts';
import { clusterSpecSchema, specSchema } from '../../mesh/policy/schema.ts';
import { seededRandom } from '../random.ts';
import { idOf } from './mesh.ts';
import { PolicyGenerator } from './random-policy.ts';

interface Schema {
  readonly type?: string;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
}

/** Returns the fields, alternatives and enum values of a JSON schema that none of the values has. */
function unused(schema: Schema, values: readonly unknown[], path: string): string[] {
  if (values.length === 0) return [path];
  const typeOf = (value: unknown) => (Number.isInteger(value) ? 'integer' : typeof value);
  return [
    ...(schema.enum ?? []).filter((one) => !values.includes(one)).map((one) => `${path}=${one}`),
    ...(schema.anyOf ?? []).flatMap((one) =>
      unused(
        one,
        values.filter((value) => typeOf(value) === one.type),
        `${path} as ${one.type}`,
      ),
    ),
    ...(schema.items ? unused(schema.items, values.flat(), `${path}[]`) : []),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
      const given = values.filter(isJsonObject).filter((one) => name in one);
      return unused(
        field,
        given.map((one) => one[name]),
        `${path}.${name}`,
      );
    }),
  ];
}

function neverGenerated(schema: z.ZodType, key: string): string[] {
  const identities = [{ id: idOf('web'), namespace: 'shop', account: 'web' }];
  const generator = new PolicyGenerator(seededRandom(1), {
    identities,
    apps: ['web'],
    ports: [80],
    cidrs: ['10.0.0.0/8'],
  });
  const specs = Array.from({ length: 300 }, () => generator.spec(key));
  for (const spec of specs) schema.parse(spec);
  return unused(z.toJSONSchema(schema, { io: 'input' }) as Schema, specs, 'spec');
}

test('PolicyGenerator makes valid policies of both kinds, with every field of their schemas', () => {
  assert.deepEqual(neverGenerated(specSchema, 'shop/one'), []);
  assert.deepEqual(neverGenerated(clusterSpecSchema, 'one'), []);
});

test('a new field of the schema counts as never generated', () => {
  assert.deepEqual(
    neverGenerated(specSchema.extend({ priority: z.int().optional() }), 'shop/one'),
    ['spec.priority'],
  );
});
