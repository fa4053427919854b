// Follows docs/ingress.md and docs/istio.md on one node with the default chart, with the real Traefik, Envoy Gateway and
// pilot-agent. The backend closes each connection, so every request needs a new handshake with its sidecar.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { sigilFunctionWithoutDocker } from '../harness/programs.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { assertNoFailedRequests, startTraffic } from '../kubernetes/traffic.ts';
import { box, namespace, workload } from '../mesh/objects.ts';
import { replaceCa } from '../mesh/replace-ca.ts';
import { istioWorkload, mtlsPort } from './istio-proxy.ts';
import { folderOf, importImage } from './peers.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const page = readPage('docs/ingress.md');
const idOf = (key: string) => `spiffe://example.org/ns/${key.replace('/', '/sa/')}`;
const curl = "curl -s --noproxy '*' --max-time 10";
const served = /^web-\S+\n200$/;

suite('gateways and Istio on a cluster', { skip, timeout: 900_000 }, () => {
  let sigil: Deployment;
  const sh = (commands: string) =>
    sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${sigilFunctionWithoutDocker}\n${commands}`);
  const follow = (heading: string) => sh(page.commandsOf(heading).join(''));
  const prints = (commands: string, expected: RegExp) =>
    eventually(
      `${commands} prints ${String(expected)}`,
      async () => {
        assert.match(await sh(commands), expected);
        return true;
      },
      { everyMs: 500 },
    );
  const answers = (url: string, expected: RegExp) =>
    prints(`${curl} -w '%{http_code}' ${url}`, expected);

  /** Repeats a request until the page's command lists calls with this outcome. `from` is the start of a workload's name. */
  const isReported = (request: string, from: string, outcome: string, to = 'web') =>
    prints(
      `${request} >/dev/null || true\n${page.commandsOf('Verify').join('')}`,
      new RegExp(`^${from}\\S* -> shop/Deployment/${to}:8080: ${outcome}`, 'm'),
    );

  // A gateway is called at its pod's address: on a busy machine, a late probe takes it out of its Service.
  const urlOf = (inNamespace: string, label: string, port: number) =>
    eventually(`exactly one pod has the label ${label}, and has an address`, async () => {
      const addresses = await sh(
        `kubectl -n ${inNamespace} get pod -l ${label} --no-headers -o custom-columns=:status.podIP`,
      );
      return /^[\d.]+\n$/.test(addresses) ? `http://${addresses.trim()}:${port}/` : undefined;
    });
  const traefik = () => urlOf('ingress', 'app=traefik', 8000);
  const envoyGateway = () =>
    urlOf('envoy-gateway-system', 'gateway.envoyproxy.io/owning-gateway-name=public', 10080);

  async function replaceCaUnderTraffic(...urls: readonly string[]): Promise<void> {
    const loads = await Promise.all(urls.map((url) => startTraffic(sigil, url, 10)));
    const web = (path: string) =>
      sh(`nsenter -n -t $(pgrep -f '^envoy .* --service-node shop/web-') \
        ${curl} --abstract-unix-socket sigil-proxy 'http://admin${path}'`);
    let reports;
    try {
      await replaceCa({
        json: async (...words) =>
          JSON.parse(await sigil.server(...words, '-output', 'json')) as unknown,
        sidecars: [web],
        machines: [],
      });
    } finally {
      reports = await Promise.all(loads.map((load) => load.stop()));
    }
    for (const report of reports) assertNoFailedRequests(report);
    for (const url of urls) assert.match(await sh(`${curl} -w '%{http_code}' ${url}`), served);
  }

  before(async () => {
    sigil = await Deployment.startLikeKubeadm([], 1);
    await Promise.all([
      sh('helm install sigil manifests/chart -n sigil --create-namespace --wait --timeout 10m'),
      importImage(sigil, 'traefik', 'localhost/traefik:test'),
    ]);
    await sigil.cluster.apply(
      ...namespace('shop', 'restricted', 'strict'),
      ...['web', 'report'].flatMap((name) => workload(`shop/${name}`, [box()])),
    );
    await sh(`kubectl apply -f integration/gateways/traefik.yaml
      kubectl -n shop rollout status deployments --timeout=300s`);
    await follow('Admit only the gateway');
  });
  after(() => sigil.stop());

  test('a strict pod refuses a gateway without an identity, and denies a meshed pod that is not the gateway', async () => {
    await answers(await traefik(), /502$/);
    const call = 'kubectl -n shop exec deployment/report -- wget -qO- http://web:8080';
    await assert.rejects(sh(call));
    await isReported(`${curl} ${await traefik()}`, 'ingress/', 'refused');
    await isReported(call, 'shop/Deployment/report', 'denied');
  });

  test('Traefik with a sidecar reaches a strict pod, and no request fails while the CA is replaced', async () => {
    await follow('A gateway with a sidecar');
    const url = await traefik();
    await answers(url, served);
    await replaceCaUnderTraffic(url);
    await isReported(`${curl} ${url}`, 'ingress/', 'mtls');
  });

  const traefikHasSocket = prerequisite(
    "Traefik with the agent's socket reaches a strict pod, and refuses a backend of another identity",
    async () => {
      const [patch = '', annotate = ''] = page.commandsOf("Traefik with the agent's socket");
      await sh(patch + annotate + annotate.replace('web', 'report'));
      const url = await traefik();
      assert.equal(await sigil.podOf('ingress', 'app=traefik', '.spec.initContainers'), '');
      await answers(url, served);
      await answers(`-H 'Host: report' ${url}`, /500$/);
      await isReported(
        `${curl} -H 'Host: report' ${url}`,
        'ingress/',
        'handshake_failed',
        'report',
      );
    },
  );

  /** Calls Istio's mTLS port with a new X509-SVID, and verifies the proxy's certificate with the current bundle. */
  async function assertIstioServes(): Promise<void> {
    const minted = await sigil.server('x509', 'mint', '-spiffeID', idOf('bookinfo/client'));
    const [own = '', roots = ''] = minted.split('Root CAs:');
    const svid = join(sigil.cluster.folder, 'svid.pem');
    const bundle = join(sigil.cluster.folder, 'bundle.pem');
    writeFileSync(svid, own);
    writeFileSync(bundle, roots);
    const { host } = new URL(await urlOf('bookinfo', 'app=reviews', mtlsPort));
    const call = `${curl} -k https://${host}/stats/prometheus`;
    await prints(`${call} --cert ${svid}`, /^envoy_server_live\S* 1$/m);
    await assert.rejects(sh(call));
    await prints(
      `set -o pipefail; openssl s_client -connect ${host} -cert ${svid} -CAfile ${bundle} -verify_return_error </dev/null |
        openssl x509 -text`,
      new RegExp(`URI:${idOf('bookinfo/reviews')}\n`),
    );
  }

  const istioRuns = prerequisite(
    "Istio's pilot-agent finds the socket of the default chart, and its Envoy serves mTLS with the pod's identity",
    async () => {
      await sigil.cluster.apply(
        ...namespace('bookinfo', 'privileged'),
        ...istioWorkload('bookinfo/reviews'),
      );
      const [log = '', list = ''] = readPage('docs/istio.md').commandsOf('Verify');
      await prints(log, /workload-spiffe-uds\/socket/);
      await assertIstioServes();
      assert.match(await sh(list), /sidecar~/);
      assert.match(
        await sh('kubectl -n bookinfo exec deployment/reviews -- cat /proc/mounts'),
        /workload-spiffe-uds \S+ ro,/,
      );
    },
  );

  const envoyGatewayHasSocket = prerequisite(
    'Envoy Gateway reaches a strict pod only if a policy admits it and the backend has the expected identity',
    async () => {
      const [install = '', gateway = '', route = '', policy = ''] = page.commandsOf(
        "Envoy Gateway with the agent's socket",
      );
      const [published = '', version = ''] = /oci:\S+ --version (\S+)/.exec(install) ?? [];
      const folder = folderOf('envoy-gateway');
      const image = `docker.io/envoyproxy/gateway:${version}`;
      await importImage(sigil, 'envoy-gateway', image);
      const built = `${folder}/chart --set deployment.envoyGateway.startupProbe.failureThreshold=300 \
        --set global.images.envoyGateway.image=${image},global.images.envoyGateway.pullPolicy=Never`;
      await sh(`ctr -n k8s.io images tag localhost/envoy:test $(cat ${folder}/envoy-image)
        ${install.replace(published, built)}${gateway}${route}`);

      const url = await envoyGateway();
      await answers(url, /503$/);
      await isReported(`${curl} ${url}`, 'envoy-gateway-system/', 'denied');
      await sh(policy);
      await answers(url, served);

      await sh(route.replace(idOf('shop/web'), idOf('shop/report')));
      await answers(url, /503$/);
      await sh(route);
      await answers(url, served);
    },
  );

  test("no request through a gateway with the agent's socket fails while the CA is replaced, and Istio follows", async (t) => {
    for (const isReady of [traefikHasSocket, istioRuns, envoyGatewayHasSocket]) await isReady(t);
    await replaceCaUnderTraffic(await traefik(), await envoyGateway());
    await assertIstioServes();
  });
});
