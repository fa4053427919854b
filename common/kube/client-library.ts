// All that we use of the library. The build leaves out the rest, which is most of it.
export { KubeConfig } from '@kubernetes/client-node/dist/config.js';
