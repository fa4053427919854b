import { PluginRuntime, type RuntimeParts } from '../../common/catalog/plugin-runtime.ts';
import type { RuntimeHost } from '../../common/catalog/prepare-plugins.ts';
import type { AgentConfig } from '../config.ts';
import type { AgentContext } from '../context.ts';
import type { AgentPlugins } from '../catalog/catalog.ts';

/** Creates the runtime for external plugins, with SPIRE's metrics host service. */
export function createPluginRuntime(
  { trustDomain }: Pick<AgentConfig, 'trustDomain'>,
  parts: RuntimeParts,
): PluginRuntime {
  return new PluginRuntime(trustDomain, parts, async (metrics, clock) => {
    const { metricsHostService } =
      await import('../../common/catalog/external/metrics-host-service.ts');
    return metricsHostService(metrics, clock);
  });
}

/** Starts the plugins; they stop with the lifecycle. */
export async function startPlugins(context: AgentContext): Promise<AgentPlugins & RuntimeHost> {
  const { clock, config, env, lifecycle, log, metrics, procPath } = context;
  const runtime = createPluginRuntime(config, context);
  lifecycle.defer('plugins', () => runtime.stop());
  const { createAccountNames } = await import('../catalog/account-names.ts');
  const plugins = await context.plugins.create({
    runtime,
    env,
    procPath,
    clock,
    metrics,
    signal: lifecycle.signal,
    trustDomain: config.trustDomain,
    joinToken: config.joinToken,
    joinTokenFile: config.joinTokenFile,
    names: createAccountNames({ clock }),
    log: log.child({ subsystem_name: 'catalog' }),
  });
  return { ...plugins, runtime };
}
