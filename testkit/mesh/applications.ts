// The pods of common controllers, named, labelled and owned as their sources do it.
import { hash } from 'node:crypto';
import type { Labels } from '../../common/kube/kube-object.ts';

export interface ApplicationPod {
  readonly name: string;
  /** `KIND/NAME` of its controller. */
  readonly owner?: string;
  readonly labels: Labels;
}

/** Returns the pods of one release or run of the application `name`. */
type Application = (name: string, release: number) => ApplicationPod[];

const digestOf = (name: string, release: number) => hash('md5', `${name} ${release}`);
const suffixOf = (release: number) => `x7k2${'bcdfghjklm'.charAt(release)}`;
const jobLabels = (job: string) => ({
  'job-name': job,
  'batch.kubernetes.io/job-name': job,
  'batch.kubernetes.io/controller-uid': digestOf(job, 0),
});

export const applications = {
  Deployment(name, release) {
    const podHash = digestOf(name, release).slice(0, 10);
    const labels = { app: name, version: `v${release}`, 'pod-template-hash': podHash };
    return [{ name: `${name}-${podHash}-a`, owner: `ReplicaSet/${name}-${podHash}`, labels }];
  },
  StatefulSet(name, release) {
    const labels = {
      app: name,
      'controller-revision-hash': `${name}-${digestOf(name, release).slice(0, 10)}`,
      'statefulset.kubernetes.io/pod-name': `${name}-0`,
    };
    return [{ name: `${name}-0`, owner: `StatefulSet/${name}`, labels }];
  },
  CronJob(name, release) {
    const job = `${name}-${29_000_000 + release}`;
    return [{ name: `${job}-a`, owner: `Job/${job}`, labels: { app: name, ...jobLabels(job) } }];
  },
  Job(name, release) {
    const job = `${name}-${suffixOf(release)}`;
    return [{ name: `${job}-a`, owner: `Job/${job}`, labels: { task: name, ...jobLabels(job) } }];
  },
  /** `role` stands for the labels of `stableMetadata` and `canaryMetadata`. */
  'Argo Rollouts'(name, release) {
    const podHash = digestOf(name, release).slice(0, 10);
    const role = release % 2 === 0 ? 'stable' : 'canary';
    const labels = { service: name, role, 'rollouts-pod-template-hash': podHash };
    return [{ name: `${name}-${podHash}-a`, owner: `ReplicaSet/${name}-${podHash}`, labels }];
  },
  /** `pipeline` stands for a label of the workflow's `podMetadata`. */
  'Argo Workflows'(name, release) {
    const workflow = `${name}-${suffixOf(release)}`;
    const labels = {
      pipeline: name,
      'workflows.argoproj.io/workflow': workflow,
      'workflows.argoproj.io/completed': 'false',
    };
    return [{ name: `${workflow}-step-1`, owner: `Workflow/${workflow}`, labels }];
  },
  Spark(name, release) {
    const id = digestOf(name, release);
    const driver = `${name}-${id.slice(0, 16)}-driver`;
    const labels = {
      'spark-app-name': name,
      'spark-app-selector': `spark-${id}`,
      'spark-version': '4.1.2',
    };
    const ofExecutor = {
      'spark-role': 'executor',
      'spark-exec-id': `${release + 1}`,
      'spark-exec-resourceprofile-id': '0',
    };
    return [
      { name: driver, labels: { ...labels, 'spark-role': 'driver' } },
      {
        name: `${name}-${id.slice(0, 16)}-exec-1`,
        owner: `Pod/${driver}`,
        labels: { ...labels, ...ofExecutor },
      },
    ];
  },
  /** Each release has a new instance, which joins as a replica. */
  CloudNativePG(name, release) {
    const [instance, role] = [`${name}-${release + 1}`, release === 0 ? 'primary' : 'replica'];
    const labels = {
      'cnpg.io/cluster': name,
      'cnpg.io/instanceName': instance,
      'cnpg.io/instanceRole': role,
      'cnpg.io/podRole': 'instance',
      role,
    };
    return [{ name: instance, owner: `Cluster/${name}`, labels }];
  },
} satisfies Record<string, Application>;
