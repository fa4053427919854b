// Runs Flux's real helm-controller on a node. A file server and an OCIRepository with a written status stand
// in for a registry and the source-controller.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { readPage } from '../harness/page.ts';
import { eventually, PermanentFailure, when } from '../harness/poll.ts';
import { projectRoot } from '../harness/project.ts';
import type { Drill } from './drill.ts';

const port = 18_090;
const sourceKinds = {
  HelmChart: 'helmcharts',
  OCIRepository: 'ocirepositories',
  ExternalArtifact: 'externalartifacts',
};

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}

export class Flux {
  readonly #drill: Drill;
  readonly #folder: string;
  /** The objects of the manual. */
  readonly #source: KubeObject;
  readonly #release: KubeObject;

  constructor(drill: Drill) {
    const [text = ''] = readPage('docs/helm.md').yamlOf('Argo CD and Flux');
    const [source, release] = parseAllDocuments(text).map((part) => part.toJS() as KubeObject);
    this.#drill = drill;
    this.#folder = join(drill.sigil.cluster.folder, 'flux');
    this.#source = source ?? assert.fail();
    this.#release = release ?? assert.fail();
  }

  /** The programs end with the node. */
  async start(): Promise<void> {
    const setup = join(projectRoot, 'scripts/setup-flux.sh');
    const built = execFileSync('bash', [setup], { encoding: 'utf8' }).trim();
    await this.#drill.sigil.cluster.apply(...Object.entries(sourceKinds).map(sourceCrd));
    await this.#drill.sh(`mkdir '${this.#folder}'
      kubectl apply --server-side -f '${built}/crds.yaml' -f manifests/base/namespace.yaml
      kubectl wait --for condition=Established crd --all
      cd '${this.#folder}'
      setsid python3 -m http.server ${port} -b 127.0.0.1 &>/dev/null </dev/null &
      setsid '${built}/helm-controller' --metrics-addr 0 --health-addr 0 &>log </dev/null &`);
  }

  /** Makes the chart in a folder the one that the OCIRepository offers. */
  async publish(chart: string): Promise<void> {
    const [digest, version, generation] = (
      await this.#drill.sh(`tar czf '${this.#folder}/new.tgz' -h -C '${chart}/..' chart
        digest=$(sha256sum <'${this.#folder}/new.tgz' | cut -d' ' -f1)
        mv '${this.#folder}/new.tgz' "${this.#folder}/$digest.tgz"
        echo "$digest" $(sed -n 's/^version: //p' '${chart}/Chart.yaml') \
          $(kubectl -n sigil get ocirepository sigil --ignore-not-found -o 'jsonpath={.metadata.generation}')`)
    )
      .trim()
      .split(' ');
    const artifact = {
      url: `http://127.0.0.1:${port}/${digest}.tgz`,
      path: `${digest}.tgz`,
      digest: `sha256:${digest}`,
      revision: `${version}@sha256:${digest}`,
      lastUpdateTime: new Date().toISOString().replace(/\.\d+/, ''),
    };
    const status = { observedGeneration: Number(generation ?? 0) + 1, artifact };
    await this.#drill.sigil.cluster.apply({ ...this.#source, status });
  }

  /** Applies the manual's HelmRelease with a JSON merge patch of its `spec`, as a commit would. */
  async commit(change: object): Promise<void> {
    const patch = JSON.stringify({ spec: change });
    await this.#drill.sh(`echo '${JSON.stringify(this.#release)}' |
      kubectl patch --local -f - --type=merge -p '${patch}' -o json | kubectl apply -f -`);
  }

  /** Waits until Flux has acted on the last commit with this outcome, and its message matches. */
  async until(
    reason: 'InstallSucceeded' | 'UpgradeSucceeded' | 'RollbackSucceeded',
    message = /./,
  ): Promise<void> {
    const check = async () => {
      const json = await this.#drill.sh('kubectl -n sigil get helmrelease sigil -o json');
      const { metadata, status } = JSON.parse(json) as KubeObject;
      const conditions = ((status?.['conditions'] ?? []) as Condition[]).filter(
        ({ observedGeneration }) => observedGeneration === metadata.generation,
      );
      const ready = conditions.find(({ type }) => type === 'Ready');
      if (ready?.reason === reason) return when(message.test(ready.message));
      const summary = JSON.stringify(conditions);
      if (conditions.some(({ type }) => type === 'Stalled')) throw new PermanentFailure(summary);
      throw new Error(summary);
    };
    await eventually(`Flux reports ${reason}`, check, { everyMs: 3_000, deadlineMs: 600_000 });
  }
}

function sourceCrd([kind, plural]: readonly [string, string]): object {
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.source.toolkit.fluxcd.io` },
    spec: {
      group: 'source.toolkit.fluxcd.io',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
}
