import { messageOf } from '../../../common/errors/spiffe-error.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { checkMesh } from '../check.ts';
import type { MeshView } from '../mesh-view.ts';
import { findNodeProblems } from '../nodes/node-check.ts';
import type { NamespaceFinding } from './finding.ts';
import { namespaceFindings, refusedClients } from './namespace-findings.ts';
import { waitFor, type Steps } from './steps.ts';

interface ServiceReference {
  readonly namespace?: string;
  readonly name?: string;
  readonly port?: number;
}

/** Returns `namespaceFindings`, plus the findings that need requests to the API server. A collection that cannot be read becomes a note. */
export function* checkNamespace(
  mesh: MeshView,
  namespace: string,
  signal: AbortSignal,
): Steps<NamespaceFinding[]> {
  const inspect = (path: string, find: (object: KubeObject) => NamespaceFinding[]) =>
    mesh.client.get(`${path}?limit=${maxObjects}`, signal).then(
      (list) => (list as { items: KubeObject[] }).items.flatMap(find),
      (error: unknown): NamespaceFinding[] => [
        {
          breaks: 'note',
          subject: path,
          message: `not checked: ${messageOf(error)}`,
          fix: 'let the server list it, as the chart does',
        },
      ],
    );
  const calledByApiServer = (
    what: string,
    { name, port = 443, ...reference }: ServiceReference = {},
  ) => {
    const service =
      reference.namespace === namespace
        ? mesh.objects.services.get(`${namespace}/${name}`)
        : undefined;
    if (service === undefined) return [];
    const targets = service.ports.filter((one) => one.port === port).map(({ target }) => target);
    return refusedClients(mesh, service, `the API server, which calls it for ${what}`, targets);
  };
  const webhooksOf = ({ webhooks = [] }: KubeObject) =>
    (webhooks as { name: string; clientConfig: { service?: ServiceReference } }[]).flatMap(
      ({ name, clientConfig }) =>
        calledByApiServer(`the admission webhook ${name}`, clientConfig.service),
    );
  const fromApiServer = yield* waitFor(
    Promise.all([
      inspect('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', webhooksOf),
      inspect('/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', webhooksOf),
      inspect('/apis/apiregistration.k8s.io/v1/apiservices', ({ metadata, spec }) =>
        calledByApiServer(`the APIService ${metadata.name}`, spec?.['service'] ?? undefined),
      ),
      inspect(`/api/v1/namespaces/${namespace}/resourcequotas`, quotaFindings),
      mesh.isKubernetes ? installFindings(mesh, signal) : [],
      mesh.isKubernetes ? nodeFindings(mesh, namespace, signal) : [],
    ]),
  );
  const order = ['permissive', 'strict', 'note'];
  return [...fromApiServer.flat(), ...(yield* namespaceFindings(mesh, namespace))].sort(
    (a, b) => order.indexOf(a.breaks) - order.indexOf(b.breaks),
  );
}

/** Returns only a note, because the quota may be large enough. */
function quotaFindings({ metadata, spec }: KubeObject): NamespaceFinding[] {
  const resources = Object.keys(spec?.['hard'] ?? {}).filter((name) =>
    /^((requests|limits)\.)?(cpu|memory)$/.test(name),
  );
  if (resources.length === 0) return [];
  return [
    {
      breaks: 'note',
      subject: `ResourceQuota ${metadata.namespace}/${metadata.name}`,
      message: `each sidecar counts against ${resources.join(', ')}`,
      fix: 'leave room for one sidecar in each pod; the annotations sigil/proxy-cpu and sigil/proxy-memory, and each with -limit, set its size',
    },
  ];
}

async function installFindings(
  { name, client, clock }: MeshView,
  signal: AbortSignal,
): Promise<NamespaceFinding[]> {
  const findings = await checkMesh(name, client, clock.now(), signal);
  return findings
    .filter(({ outcome }) => outcome !== 'ok')
    .map(({ outcome, about, what, detail, fix }) => ({
      breaks: outcome === 'missing' ? 'permissive' : 'note',
      subject: about,
      message: `lacks ${what}: ${detail}`,
      fix,
    }));
}

/** Checks the nodes on which the namespace's pods run now. */
async function nodeFindings(
  { client, objects }: MeshView,
  namespace: string,
  signal: AbortSignal,
): Promise<NamespaceFinding[]> {
  const pods = [...objects.podsByNamespace.of(namespace)];
  const nodes = new Set(pods.filter((pod) => pod.exemption === undefined).map(({ node }) => node));
  const needsPlugin =
    objects.namespaces.get(namespace)?.needsCniPlugin === true ||
    pods.some(({ sidecar }) => sidecar?.rules === 'cni');
  const { problems } = await findNodeProblems(client, signal, nodes);
  return problems.map(({ stops, subject, what, detail, fix }) => ({
    breaks: stops === 'all' || (stops === 'cni' && needsPlugin) ? 'permissive' : 'note',
    subject,
    message: `lacks ${what}: ${detail}`,
    fix,
  }));
}

const maxObjects = 5_000;
