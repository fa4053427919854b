import { existsSync } from 'node:fs';
import { defineCommand, exitCodes, type Command } from '../../../common/cli/command.ts';
import {
  choiceFlag,
  intFlag,
  listFlag,
  stringFlag,
  type FlagValues,
} from '../../../common/cli/flags.ts';
import { systemClock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { inClusterAccess } from '../../../common/kube/cluster-access.ts';
import { KubeClient } from '../../../common/kube/kube-client.ts';
import { terminationSignal } from '../../../common/lifecycle/lifecycle.ts';
import { createLog } from '../../../common/log/pino-logger.ts';
import { parseSpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import { parseTrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { parseTemplate } from '../../../common/template/template.ts';
import { parseJsonAs } from '../../../common/text/json-as.ts';
import type { InjectionSettings } from '../../../mesh/webhook/inject.ts';
import { apisSchema } from '../../../mesh/webhook/outside-apis.ts';
import { inField } from '../../registrar/model/desired-entry.ts';
import { defaultAccountId } from '../../registrar/registrar-config.ts';
import { accountData } from '../../registrar/templates/template-data.ts';
import type { ProgramHost } from '../operation/run.ts';

const flags = {
  trustDomain: stringFlag('The trust domain'),
  namespace: stringFlag('The namespace of the Service and the Secret sigil-webhook', 'sigil'),
  proxyImage: stringFlag('The image of Envoy, 1.40 or later'),
  redirectImage: stringFlag('The image of the agent, which sets the rules'),
  pullSecret: listFlag('A secret that each namespace has for these images; repeatable'),
  rules: choiceFlag(
    'Who sets the redirect rules; auto chooses by the level of Pod Security',
    ['auto', 'init', 'cni'],
    'auto',
  ),
  accountIDTemplate: stringFlag(
    "The server's account_id_template; empty for each pod's default identity",
    defaultAccountId,
  ),
  cluster: stringFlag('The name of the cluster, for that template', 'main'),
  clusterDomain: stringFlag('The DNS domain of the cluster, for that template', 'cluster.local'),
  csiDriver: stringFlag("The driver that mounts the folder of the agent's socket", 'csi.spiffe.io'),
  socketName: stringFlag('The name of the socket in that folder', 'spire-agent.sock'),
  apis: stringFlag("The outside APIs that pods may name, as the chart's mesh.apis in JSON", '{}'),
  port: intFlag('The port to listen on', 8443),
};

export function webhookRun({ stdout, version }: ProgramHost): Command {
  return defineCommand({
    path: ['webhook', 'run'],
    summary: 'Runs the admission webhook that injects sidecars',
    flags,
    run: async (given, io) => {
      const settings = settingsOf(given, version);
      const access = inClusterAccess(io.env);
      await access();
      const clock = systemClock;
      const { logger: log } = createLog({ level: 'info', format: 'json', stdout });
      const shutdown = new AbortController();
      const ended = terminationSignal().then(() =>
        shutdown.abort(new Error('received a termination signal')),
      );
      const { startWebhook } = await import('../../../mesh/webhook/webhook.ts');
      const client = new KubeClient({ access, clock });
      const host = settings.hasIpv6 ? '::' : '0.0.0.0';
      try {
        const server = await startWebhook(
          { settings, ownNamespace: given.namespace, host, port: given.port, client, clock, log },
          shutdown.signal,
        );
        log.info('Injecting sidecars', { version });
        await ended;
        await clock.sleep(drainMs, new AbortController().signal);
        await server.close();
        return exitCodes.ok;
      } finally {
        shutdown.abort();
      }
    },
  });
}

function settingsOf(given: FlagValues<typeof flags>, version: string): InjectionSettings {
  const missing = (['trustDomain', 'proxyImage', 'redirectImage'] as const).find(
    (name) => given[name] === '',
  );
  if (missing !== undefined) throw new SpiffeError('INVALID_ARGUMENT', `-${missing} is required`);
  const { rules, accountIDTemplate: text, cluster: name, clusterDomain } = given;
  if (rules !== 'auto' && rules !== 'init' && rules !== 'cni')
    throw new SpiffeError('INVALID_ARGUMENT', '-rules must be auto, init or cni');
  const trustDomain = inField('-trustDomain', () => parseTrustDomain(given.trustDomain));
  const template = inField('-accountIDTemplate', () => parseTemplate(text));
  const identityOf = (namespace: string, account: string) =>
    text === ''
      ? 'default'
      : parseSpiffeId(
          template.render(accountData({ trustDomain, name, clusterDomain }, namespace, account)),
        );
  inField('-accountIDTemplate', () => identityOf('namespace', 'account'));
  // Assume that all nodes have IPv6 if this node's kernel does.
  return {
    ...given,
    apis: parseJsonAs(apisSchema, given.apis, '-apis'),
    pullSecrets: given.pullSecret,
    version,
    rules,
    trustDomain,
    identityOf,
    hasIpv6: existsSync('/proc/net/if_inet6'),
  };
}

/**
 * How long to keep serving after the signal. The API server calls a replica until kube-proxy sees
 * it terminate.
 */
const drainMs = 5_000;
