import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPodOptions } from './pod-options.ts';
import { sidecarResources } from './sidecar-resources.ts';

const container = (cpu: string, more = {}) => ({
  name: 'app',
  resources: { requests: { cpu } },
  ...more,
});
const running = { restartPolicy: 'Always' };

for (const [condition, expected, given] of [
  ['no request', '10m', { containers: [{ name: 'app' }] }],
  ['250m', '25m', {}],
  ['two cores', '100m', { containers: [container('2')] }],
  ['two containers', '76m', { containers: [container('0.5'), container('251m')] }],
  ['an init container', '25m', { initContainers: [container('500m')] }],
  ['another sidecar', '75m', { initContainers: [container('500m', running)] }],
  [
    'an earlier copy of the sidecar',
    '25m',
    { initContainers: [container('500m', { ...running, name: 'sigil-proxy' })] },
  ],
  ['an annotated request', '5m', { annotations: { 'sigil/proxy-cpu': '5m' } }],
  ['a limit that makes it Guaranteed', '100m', { annotations: { 'sigil/proxy-cpu-limit': '0.1' } }],
  ['a higher limit', '25m', { annotations: { 'sigil/proxy-cpu-limit': '101m' } }],
  ['a default limit that makes it Guaranteed', '50m', { limit: { default: { cpu: '50m' } } }],
  ['a higher default limit', '25m', { limit: { default: { cpu: '101m' } } }],
  ['a minimum for containers', '40m', { limit: { min: { cpu: '40m' } } }],
  ['a minimum for pods that it misses', '100m', { limit: { type: 'Pod', min: { cpu: '251m' } } }],
  ['a minimum for pods that it meets', '25m', { limit: { type: 'Pod', min: { cpu: '250m' } } }],
  ['a ratio for containers', '100m', { limit: { maxLimitRequestRatio: { cpu: '20' } } }],
  ['a ratio for pods', '100m', { limit: { type: 'Pod', maxLimitRequestRatio: { cpu: '4' } } }],
] as [string, string, { annotations?: Record<string, string>; limit?: object }][])
  test(`sidecarResources requests ${expected} of CPU for a pod with ${condition}`, () => {
    const { annotations, limit, ...spec } = given;
    const pod = { metadata: {}, spec: { containers: [container('250m')], ...spec } };
    const range = {
      metadata: { name: 'a', uid: '' },
      spec: { limits: [{ type: 'Container', ...limit }] },
    };
    const { requests } = sidecarResources(pod, readPodOptions({}, annotations), {
      limitRanges: [range],
    });
    assert.equal(requests.cpu, expected);
  });

test('sidecarResources requests 100m of CPU when the LimitRanges could not be read', () => {
  const pod = { metadata: {}, spec: { containers: [container('250m')] } };
  assert.equal(sidecarResources(pod, readPodOptions(), {}).requests.cpu, '100m');
});
