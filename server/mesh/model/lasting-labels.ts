// Tells the labels that a workload keeps from those of one pod, release or run. The rules look at
// the form of keys and values, and name no product. testkit/mesh/applications.ts has cases.
import type { Labels } from '../../../common/kube/kube-object.ts';

export type Label = [key: string, value: string];

/** Returns the labels that belong neither to one pod nor to one run or release, sorted by key. */
export function lastingLabels(workload: string, labels: Labels): Label[] {
  const name = nameOf(workload);
  const keepsName = lastingKind.test(workload);
  const looksGenerated = ([key, value]: Label) => {
    // The name of a Deployment may have any form, such as orders-pgsql or tenant-10000001.
    if (keepsName && (isNaming(key) || value === name)) return false;
    return uniqueValue.test(value) || (value === name && generatedSuffix.test(name));
  };
  return Object.entries(labels)
    .filter((label) => !changingKey.test(label[0]) && !looksGenerated(label))
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Returns true for a label that may last, but looks like a pod's role, number or name. */
export function isDoubtful(workload: string, [key, value]: Label): boolean {
  if (isNaming(key)) return false;
  return /^\d+$/.test(value.replace(`${nameOf(workload)}-`, '')) || roleValue.test(value);
}

/** Returns true for a label key that by convention names an application. */
export function isNaming(key: string): boolean {
  return /^(app|k8s-app|name|component|app\.kubernetes\.io\/(name|instance|component))$/.test(key);
}

/** Returns true for a label key whose value a controller computes for each release or run. */
export function isComputed(key: string): boolean {
  return /(template-hash|revision-hash|controller-uid)$/.test(key);
}

/** Maps a ReplicaSet `NAME-HASH`, whose pods have that hash as a label, to `NAME`. */
export function withoutRelease(workload: string, labels: Labels): string {
  if (!workload.includes('/ReplicaSet/')) return workload;
  const [, hash] =
    Object.entries(labels).find(
      ([key, value]) => isComputed(key) && workload.endsWith(`-${value}`),
    ) ?? [];
  return hash === undefined ? workload : workload.slice(0, -hash.length - 1);
}

/** Returns the name of a run without the parts that look generated or count its copies. */
export function stemOf(workload: string): string {
  const parts = nameOf(workload).replace(generatedSuffix, '').split('-');
  return parts.filter((part, at) => !/\d/.test(part) && (at === 0 || part.length > 1)).join('-');
}

function nameOf(workload: string): string {
  return workload.slice(workload.lastIndexOf('/') + 1);
}

const lastingKind = /^[^/]+\/(Deployment|StatefulSet|DaemonSet|CronJob|MeshWorkload)\//;
const changingKey =
  /(^|\/)(chart|controller-uid|job-name|job-completion-index|pod-name|pod-index|pod-template-generation)$|(^|[-_./])(hash|version|revision|commit|build|sha|tag)$/;
/** A timestamp, a UUID or a digest. */
const uniqueValue = /\d{8}|\d{4}-\d\d-\d\d|[\da-f]{12}/;
/** What Kubernetes appends to a `generateName`. */
const generatedSuffix = /-[bcdfghjklmnpqrstvwxz24-9]{5}$/;
const roleValue =
  /^(primary|replica|master|standby|leader|follower|stable|canary|active|preview)$/i;
