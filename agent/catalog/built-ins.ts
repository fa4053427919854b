import { explainAbsence } from '../../common/catalog/absence.ts';
import type { BuiltIn, RuntimeHost } from '../../common/catalog/prepare-plugins.ts';
import type { NodeAttestor } from '../attestor/node-attestor.ts';
import type { WorkloadAttestor } from '../callers/workload-attestation.ts';
import type { Clock } from '../../common/clock/clock.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Secret } from '../../common/secret/secret.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Metrics } from '../../common/telemetry/metrics.ts';
import type { AgentKeys } from '../svid/agent-keys.ts';
import type { SvidStore } from '../svidstore/svid-store.ts';
import { absentPlugins } from './absent-plugins.ts';

/** The services that the agent offers to its plugins. Each plugin declares the subset that it uses. */
export interface AgentPluginHost extends RuntimeHost {
  readonly trustDomain: TrustDomain;
  readonly joinToken: Secret<string> | undefined;
  readonly joinTokenFile?: string | undefined;
  readonly procPath: string;
  readonly names: {
    findUser(uid: number): Promise<string | undefined>;
    findGroup(gid: number): Promise<string | undefined>;
  };
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Aborted when the agent stops. */
  readonly signal: AbortSignal;
}

/** Returns undefined for a plugin that is not built in, including those that only SPIRE has. */
export function findBuiltIn(type: string, name: string): BuiltIn<AgentPluginHost> | undefined {
  return builtInsOf(type).get(name);
}

/** Explains why a plugin is not built in, and what to use instead. */
export function reasonFor(type: string, name: string): string {
  return explainAbsence(absentPlugins, { type, name }, [...builtInsOf(type).keys()]);
}

function builtInsOf(type: string): ReadonlyMap<string, BuiltIn<AgentPluginHost>> {
  const ofType = Object.hasOwn(builtIns, type) ? builtIns[type as keyof BuiltIns] : {};
  return new Map(Object.entries<BuiltIn<AgentPluginHost>>(ofType));
}

interface BuiltIns {
  readonly KeyManager: Readonly<Record<string, BuiltIn<AgentPluginHost, AgentKeys>>>;
  readonly NodeAttestor: Readonly<Record<string, BuiltIn<AgentPluginHost, NodeAttestor>>>;
  readonly SVIDStore: Readonly<Record<string, BuiltIn<AgentPluginHost, SvidStore>>>;
  readonly WorkloadAttestor: Readonly<Record<string, BuiltIn<AgentPluginHost, WorkloadAttestor>>>;
}

const builtIns: BuiltIns = {
  KeyManager: {
    disk: async () => (await import('../plugins/KeyManager/disk/disk.ts')).disk,
    memory: async () => (await import('../plugins/KeyManager/memory/memory.ts')).memory,
  },
  NodeAttestor: {
    aws_iid: async () => (await import('../plugins/NodeAttestor/aws_iid/aws-iid.ts')).awsIid,
    azure_imds: async () =>
      (await import('../plugins/NodeAttestor/azure_imds/azure-imds.ts')).azureImds,
    azure_msi: async () =>
      (await import('../plugins/NodeAttestor/azure_msi/azure-msi.ts')).azureMsi,
    gcp_iit: async () => (await import('../plugins/NodeAttestor/gcp_iit/gcp-iit.ts')).gcpIit,
    join_token: async () =>
      (await import('../plugins/NodeAttestor/join_token/join-token.ts')).joinToken,
    k8s_psat: async () => (await import('../plugins/NodeAttestor/k8s_psat/k8s-psat.ts')).k8sPsat,
    sshpop: async () => (await import('../plugins/NodeAttestor/sshpop/sshpop.ts')).sshPop,
    http_challenge: async () =>
      (await import('../plugins/NodeAttestor/http_challenge/http-challenge.ts')).httpChallenge,
    tpm_devid: async () =>
      (await import('../plugins/NodeAttestor/tpm_devid/tpm-devid.ts')).tpmDevId,
    x509pop: async () => (await import('../plugins/NodeAttestor/x509pop/x509pop.ts')).x509Pop,
  },
  SVIDStore: {
    aws_secretsmanager: async () =>
      (await import('../plugins/SVIDStore/aws_secretsmanager/aws-secrets-manager.ts'))
        .awsSecretsManager,
    gcp_secretmanager: async () =>
      (await import('../plugins/SVIDStore/gcp_secretmanager/gcp-secret-manager.ts'))
        .gcpSecretManager,
  },
  WorkloadAttestor: {
    docker: async () => (await import('../plugins/WorkloadAttestor/docker/docker.ts')).docker,
    k8s: async () => (await import('../plugins/WorkloadAttestor/k8s/k8s.ts')).k8s,
    systemd: async () => (await import('../plugins/WorkloadAttestor/systemd/systemd.ts')).systemd,
    unix: async () => (await import('../plugins/WorkloadAttestor/unix/unix.ts')).unix,
  },
};
