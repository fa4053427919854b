import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../local/harness/project.ts';
import { previous } from '../../spire/previous-release.ts';

/**
 * Makes `folder` an overlay of the previous release's manifests/base whose pods run that release's sources, with the Node and
 * the libraries of today's image.
 */
export function writePreviousInstallation(folder: string): void {
  mkdirSync(folder);
  const extract = 'git archive "$0" | tar -x -C "$1"';
  execFileSync('bash', ['-o', 'pipefail', '-c', extract, previous.commit, folder], {
    cwd: projectRoot,
  });
  // That agent cannot verify a kubelet that signed its own certificate.
  const config = join(folder, 'manifests/base/agent.conf');
  const text = readFileSync(config, 'utf8');
  writeFileSync(
    config,
    text.replace(/"k8s" \{\s+plugin_data \{/, '$& skip_kubelet_verification = true '),
  );

  const mountPath = '/opt/sigil/previous';
  const patches = Object.entries({ StatefulSet: 'server', DaemonSet: 'agent' }).map(
    ([kind, program]) => {
      const changes = Object.entries({
        'containers/0/image': `localhost/sigil-${program}:test`,
        'containers/0/command': ['node', `${mountPath}/${program}/main.ts`],
        // Sources start slower than a build.
        'containers/0/startupProbe/failureThreshold': 600,
        'containers/0/volumeMounts/-': { name: 'previous', mountPath, readOnly: true },
        'volumes/-': { name: 'previous', hostPath: { path: folder, type: 'Directory' } },
      }).map(([path, value]) => ({ op: 'add', path: `/spec/template/spec/${path}`, value }));
      return { target: { kind }, patch: JSON.stringify(changes) };
    },
  );
  const overlay = { resources: ['manifests/base'], patches };
  writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify(overlay));
}
