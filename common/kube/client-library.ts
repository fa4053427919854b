// The only part of the library that Sigil uses. The build drops the much larger rest.
import { KubeConfig as LibraryConfig } from '@kubernetes/client-node/dist/config.js';
import { Agent, type RequestOptions } from 'node:https';
import { OutwardAgent } from '../http/outward-agent.ts';

/** Also follows `HTTPS_PROXY`, unless the kubeconfig has a `proxy-url`. The library knows only the latter. */
export class KubeConfig extends LibraryConfig {
  #agent: OutwardAgent | undefined;

  override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    await super.applyToHTTPSOptions(options);
    if (this.getCurrentCluster()?.proxyUrl || !(options.agent instanceof Agent)) return;
    options.agent = this.#agent ??= new OutwardAgent(options.agent.options, 'direct first');
  }
}
