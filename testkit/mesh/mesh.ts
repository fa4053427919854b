import type { Labels } from '../../common/kube/kube-object.ts';
import {
  destinationKey,
  podKey,
  type Destination,
  type Row,
} from '../../mesh/destinations/table.ts';
import type { PodObject } from '../../mesh/webhook/pod-spec.ts';
import { inject, type InjectionSettings } from '../../mesh/webhook/inject.ts';

export const idOf = (account: string, namespace = 'shop') =>
  `spiffe://example.test/ns/${namespace}/sa/${account}`;

export const injectionSettings: InjectionSettings = {
  version: '1.0.0',
  trustDomain: 'example.test',
  identityOf: (namespace, account) => idOf(account, namespace),
  proxyImage: 'envoy',
  redirectImage: 'agent',
  pullSecrets: [],
  csiDriver: 'csi.spiffe.io',
  socketName: 'agent.sock',
  rules: 'auto',
  hasIpv6: true,
};

interface Namespace {
  /** Overrides what the webhook knows about the pod's namespace and nodes. */
  readonly place?: Partial<Parameters<typeof inject>[1]>;
  readonly name?: string;
  readonly labels?: Labels;
  readonly annotations?: Labels;
}

/** Returns the pod with the webhook's patch applied. */
export function injected<T extends PodObject>(
  pod: T,
  mode: string,
  given: Namespace = {},
  settings: Partial<InjectionSettings> = {},
): T & PodObject {
  const namespace = {
    name: 'shop',
    uid: '',
    ...given,
    labels: { 'sigil/mesh': mode, ...given.labels },
  };
  const copy = structuredClone(pod);
  for (const { path, value } of inject(
    pod,
    { namespace, oldNodes: new Map(), limitRanges: [], ...given.place },
    { ...injectionSettings, ...settings },
  ).patch) {
    const [, part, member] = path.split('/') as ['', 'metadata' | 'spec', string];
    Object.assign(copy[part] ?? {}, { [member]: value });
  }
  return JSON.parse(JSON.stringify(copy)) as T;
}

export function rowOf(
  address: string,
  port: number,
  accounts: readonly string[],
  namespace = 'shop',
  more: Partial<Destination> = {},
): Row {
  const ids = accounts.map((account) => idOf(account, namespace));
  return {
    key: destinationKey(address, port),
    destination: { namespace, address, port, spiffe_ids: ids, ...more },
  };
}

export function podRowOf(
  address: string,
  account: string,
  plaintextPorts = '',
  namespace = 'shop',
): Row {
  return {
    key: podKey(address),
    pod: {
      namespace,
      address,
      spiffe_ids: [idOf(account, namespace)],
      plaintext_ports: plaintextPorts,
    },
  };
}
