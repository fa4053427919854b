// Reads from an injected pod what its two programs get: Envoy's bootstrap, and the rules for nft.
import { execFileSync } from 'node:child_process';
import { parse } from 'yaml';
import type { Container, PodObject } from '../../mesh/webhook/pod-spec.ts';
import type { Bootstrap } from '../../proto/gen/envoy-config.js';

/** Returns Envoy's arguments, as the kubelet expands them. */
export function envoyArgumentsOf(pod: PodObject): string[] {
  return (containerOf(pod, 'sigil-proxy')?.['args'] as string[]).map((one) =>
    one.replaceAll(/\$\$|\$\(POD_IP\)/g, (found) => (found === '$$' ? '$' : '10.244.0.2')),
  );
}

export function bootstrapOf(pod: PodObject): Bootstrap {
  return parse(envoyArgumentsOf(pod).at(-1) ?? '', { maxAliasCount: -1 }) as Bootstrap;
}

/** Runs the pod's `sigil-redirect` with the command `nft` in place of nft, and returns all output. */
export function runRedirect(pod: PodObject, nft: string, variables = {}): string {
  const { args, env = [] } = containerOf(pod, 'sigil-redirect') ?? { name: '' };
  const own = Object.fromEntries(env.map(({ name, value }) => [name, value ?? podAddresses]));
  return execFileSync('sh', ['-c', '"$0" "$@" 2>&1', script, ...(args as string[])], {
    env: { PATH: process.env['PATH'], ...own, ...variables, SIGIL_NFT: nft },
    encoding: 'utf8',
  });
}

const podAddresses = '10.244.0.2,fd00::2';
const script = new URL('../../mesh/cni/sigil-redirect', import.meta.url).pathname;

function containerOf({ spec }: PodObject, name: string): Container | undefined {
  return spec?.initContainers?.find((one) => one.name === name);
}
