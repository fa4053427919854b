/** Generates the CRDs of the mesh from the schemas with which the server parses their objects. */
import { stringify } from 'yaml';
import { z } from 'zod';
import { policyGroup } from '../../mesh/policy/resource.ts';
import { clusterSpecSchema, specSchema } from '../../mesh/policy/schema.ts';
import { queryNames, querySpecSchema, queryStatusSchema } from '../../mesh/query/mesh-query.ts';

type Schema = Record<string, unknown>;

export const policyKinds = [
  {
    kind: 'MeshPolicy',
    plural: 'meshpolicies',
    scope: 'Namespaced',
    schema: specSchema,
    description:
      'Lists who may call the selected pods. A pod accepts the callers of all enforcing policies that select it.',
  },
  {
    kind: 'ClusterMeshPolicy',
    plural: 'clustermeshpolicies',
    scope: 'Cluster',
    schema: clusterSpecSchema,
    description:
      'Acts as a MeshPolicy in each selected namespace. Without rules, it denies by default.',
  },
];

export function policyCrd({
  kind,
  plural,
  scope,
  schema,
  description,
}: (typeof policyKinds)[number]): string {
  return crdText(
    'mesh/policy/schema.ts',
    scope,
    { kind, plural },
    {
      additionalPrinterColumns: columns,
      schema: {
        openAPIV3Schema: {
          description,
          ...objectOf({ spec: schemaOf(schema), status }),
          required: ['spec'],
        },
      },
    },
  );
}

export function queryCrd(): string {
  const description =
    'A short-lived request of the sigil command for a report about this namespace.';
  const fields = objectOf({
    metadata: objectOf({ name: { ...text, enum: queryNames } }),
    spec: schemaOf(querySpecSchema),
    status: schemaOf(queryStatusSchema),
  });
  return crdText(
    'mesh/query/mesh-query.ts',
    'Namespaced',
    { kind: 'MeshQuery', plural: 'meshqueries' },
    { schema: { openAPIV3Schema: { description, ...fields, required: ['spec'] } } },
  );
}

function crdText(
  source: string,
  scope: string,
  names: { kind: string; plural: string },
  fields: Schema,
): string {
  const version = {
    name: 'v1alpha1',
    served: true,
    storage: true,
    subresources: { status: {} },
    ...fields,
  };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${names.plural}.${policyGroup}` },
    spec: { group: policyGroup, scope, names, versions: [version] },
  };
  const header = `# Generated from ${source} by \`npm run generate:manifests\`.\n`;
  return header + stringify(crd, { lineWidth: 0, aliasDuplicateObjects: false });
}

function schemaOf(schema: z.ZodType): Schema {
  return toKubernetes(z.toJSONSchema(schema, { io: 'input', target: 'openapi-3.0' }));
}

/** Rewrites a JSON Schema into the subset that an API server accepts. */
function toKubernetes(given: Schema, isInRule = false): Schema {
  const { forms, anyOf: alternatives, ...schema } = given;
  // The only union is that of a port and a range.
  if (Array.isArray(alternatives)) {
    const limits = Object.assign({}, ...(alternatives as Schema[])) as Schema;
    return { ...schema, ...limits, type: undefined, 'x-kubernetes-int-or-string': true };
  }
  // A default would be written into the stored object.
  delete schema['default'];
  // An API server refuses a CRD whose CEL could be costly, as it is for each caller of each rule. The server checks the same.
  if (isInRule) delete schema['x-kubernetes-validations'];
  for (const key of ['items', 'additionalProperties'])
    if (typeof schema[key] === 'object')
      schema[key] = toKubernetes(schema[key] as Schema, isInRule);
  if (typeof schema['pattern'] === 'string')
    schema['pattern'] = schema['pattern'].replaceAll('\\/', '/');
  if (schema['properties'] === undefined) return schema;

  const { additionalProperties, properties: fields, ...object } = schema;
  const entries = Object.entries(fields as Record<string, Schema>);
  const properties = Object.fromEntries(
    entries.map(([name, one]) => [name, toKubernetes(one, isInRule || name === 'rules')]),
  );
  if (additionalProperties !== false) return { ...object, properties };

  // An API server drops unknown fields unless the client asks otherwise, and a rule without one of its fields would allow
  // more than its author meant. So unknown fields are preserved, and `anyOf` refuses them by counting an object's fields.
  const required = (object['required'] ?? []) as string[];
  const allowed = (forms as string[][] | undefined) ?? formsOf(Object.keys(properties), required);
  const anyOf = allowed.map((form) => ({
    required: form.length > 0 ? form : undefined,
    maxProperties: form.length,
  }));
  return { ...object, 'x-kubernetes-preserve-unknown-fields': true, anyOf, properties };
}

/** Returns each set of fields that has all required ones. */
function formsOf(fields: readonly string[], required: readonly string[]): string[][] {
  let forms = [[...required]];
  for (const field of fields.filter((one) => !required.includes(one)))
    forms = [...forms, ...forms.map((form) => [...form, field])];
  return forms;
}

const [text, integer] = [{ type: 'string' }, { type: 'integer' }];
const objectOf = (properties: Schema) => ({ type: 'object', properties });
const arrayOf = (items: Schema) => ({ type: 'array', items });

const condition = objectOf({
  type: text,
  status: text,
  reason: text,
  message: text,
  observedGeneration: integer,
  lastTransitionTime: { ...text, format: 'date-time' },
});

const status = objectOf({
  selectedPods: integer,
  enforcedPods: integer,
  workloads: arrayOf(text),
  warnings: arrayOf(text),
  conditions: arrayOf({ ...condition, required: ['type', 'status'] }),
});

const columns = [
  { name: 'Mode', type: 'string', jsonPath: '.spec.mode' },
  { name: 'Pods', type: 'integer', jsonPath: '.status.selectedPods' },
  { name: 'Enforced', type: 'integer', jsonPath: '.status.enforcedPods' },
  { name: 'Valid', type: 'string', jsonPath: '.status.conditions[1].status' },
  { name: 'Warning', type: 'string', priority: 1, jsonPath: '.status.warnings[0]' },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
];
