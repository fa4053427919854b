import { readFileSync } from 'node:fs';

/** Maps each image in the manifests, as containerd names it, to the test image that replaces it. */
export function imagesOfManifests(): Readonly<Record<string, string>> {
  const read = (path: string) =>
    readFileSync(new URL(`../../manifests/${path}`, import.meta.url), 'utf8');
  const version = /newTag: (.+)/.exec(read('base/kustomization.yaml'))?.[1] ?? '';
  const envoy = /newTag: .+(@sha256:.+)/.exec(read('example/kustomization.yaml'))?.[1] ?? '';
  const kubectl =
    /kubectl,?\s+newTag: ([^\s,]+)/.exec(read('overlays/hardened/kustomization.yaml'))?.[1] ?? '';
  const sigil = [
    `sigil.invalid/sigil-server:${version}`,
    `sigil.invalid/sigil-agent:${version}`,
    'docker.io/library/sigil-server:dev',
    'docker.io/library/sigil-agent:dev',
    'docker.io/library/node:24-bookworm-slim',
  ];
  return {
    ...Object.fromEntries(
      sigil.map((name) => [
        name,
        name.includes('sigil-server')
          ? 'localhost/sigil-server:test'
          : 'localhost/sigil-agent:test',
      ]),
    ),
    [`registry.k8s.io/kubectl:${kubectl}`]: 'localhost/kubectl:test',
    [`docker.io/envoyproxy/envoy${envoy}`]: 'localhost/envoy:test',
    [`docker.io/envoyproxy/envoy${envoyOfReleases}`]: 'localhost/envoy:test',
  };
}

/** The digest that the charts of 0.2 and 0.3 name. */
const envoyOfReleases = '@sha256:459f2a6404c340fe6afccd69d85527012d47f3c036765493e6f8f3113fa384de';
