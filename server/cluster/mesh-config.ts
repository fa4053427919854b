import { SocketAddress } from 'node:net';
import { z } from 'zod';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { parseSpiffeId, trustDomainOf } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { checkWorkload } from '../entries/entry-rules.ts';

/** The `mesh` block of a registered cluster, see docs/mesh.md. */
export const meshBlockSchema = z.strictObject({
  manifests: z.array(z.string().min(1)).default([]),
  legacy_sidecars: z.boolean().default(true),
  queries: z.boolean().default(false),
  service: z
    .record(
      z.string().regex(/^[-a-z\d]+\/[-a-z\d]+$/, 'must be NAMESPACE/NAME'),
      z.strictObject({
        spiffe_ids: z.array(z.string()).min(1),
        addresses: z.array(z.union([z.ipv4(), z.ipv6()], 'must be an IP address')).default([]),
        ports: z.array(z.int().min(1).max(65_535)).max(128).default([]),
        alpn: z
          .array(
            z
              .string()
              .regex(/^[-\w./]{1,64}$/, 'must be a protocol name, such as "h2" or "http/1.1"'),
          )
          .max(8)
          .default([]),
      }),
    )
    .default({}),
});

export interface MeshSettings {
  /** Folders of MeshWorkload and MeshPolicy files. */
  readonly manifests?: readonly string[];
  /** False if other pods do not adapt to sidecars of version 0.2. */
  readonly supportsLegacySidecars?: boolean;
  /** True if the server answers MeshQuery objects. */
  readonly answersQueries?: boolean;
  /** By `NAMESPACE/NAME` of a Service. */
  readonly services: ReadonlyMap<string, NamedService>;
}

interface NamedService {
  /** The SPIFFE IDs that may serve it besides those of its pods. They are all of one trust domain. */
  readonly ids: readonly string[];
  /** True if that is a federated trust domain. The Service's own pods may then not serve it. */
  readonly isForeign: boolean;
  /** Addresses besides its ClusterIPs. */
  readonly addresses: readonly string[];
  /** If not empty, the ports of `addresses`, in place of the Service's. The Service then need not exist. */
  readonly ports: readonly number[];
  /** The ALPN names that a server which terminates mTLS itself insists on. */
  readonly alpn?: readonly string[];
}

/** Throws for a SPIFFE ID that no workload can have, and for a service with IDs of two trust domains. */
export function resolveMesh(
  block: z.output<typeof meshBlockSchema>,
  trustDomain: TrustDomain,
): MeshSettings {
  const services = Object.entries(block.service).map(([key, service]) => {
    const refusal = (rule: string) =>
      new SpiffeError('INVALID_ARGUMENT', `service "${key}": ${rule}`);
    const { addresses, ports, alpn } = service;
    const ids = service.spiffe_ids.map(parseSpiffeId);
    const [domain = trustDomain, other] = new Set(ids.map(trustDomainOf));
    if (other !== undefined)
      throw refusal(`spiffe_ids must be of one trust domain, not of ${domain} and ${other}`);
    if (ports.length > 0 && addresses.length === 0) throw refusal('ports needs addresses');
    for (const id of ids) checkWorkload(domain, id);
    const isForeign = domain !== trustDomain;
    return [key, { ids, isForeign, addresses: addresses.map(canonical), ports, alpn }] as const;
  });
  return {
    manifests: block.manifests,
    supportsLegacySidecars: block.legacy_sidecars,
    answersQueries: block.queries,
    services: new Map(services),
  };
}

function canonical(address: string): string {
  return address.includes(':') ? new SocketAddress({ address, family: 'ipv6' }).address : address;
}
