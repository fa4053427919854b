import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { projectRoot } from '../harness/project.ts';
import type { Deployment } from '../kubernetes/deployment.ts';

type Peer = 'traefik' | 'pilot-agent' | 'envoy-gateway' | 'oidc-discovery-provider';

/** Returns the folder that has the peer's program, under the peer's name. Installs it if it is missing. */
export function folderOf(peer: Peer): string {
  return execFileSync('bash', [join(projectRoot, 'scripts/setup-gateways.sh'), peer], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim();
}

/** Gives the first node an image that holds only the peer's program, and the loader that conda-forge's builds need. */
export async function importImage(sigil: Deployment, peer: Peer, name: string): Promise<void> {
  const root = join(sigil.cluster.folder, peer);
  await sigil.follow(`install -D ${folderOf(peer)}/${peer} ${root}/bin/${peer}
    install -D -t ${root}/lib64 /lib64/ld-linux-x86-64.so.2
    '${process.execPath}' integration/kubernetes/cluster/make-image.ts ${root}.tar ${name} ${root} '["/bin/${peer}"]'
    ctr -n k8s.io images import ${root}.tar`);
}
