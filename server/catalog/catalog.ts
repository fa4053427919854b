// server/catalog maps the `plugins` block of the configuration to built-in and external plugins.
// All plugin configuration is validated before any plugin starts, and a built-in plugin's code is
// loaded only when it is needed.

import type { CheckHost, Finding } from '../../common/catalog/finding.ts';
import type { PluginRuntime } from '../../common/catalog/plugin-runtime.ts';
import {
  checkAll,
  preparePluginBlocks,
  validateExternals,
  type PreparedPlugin,
  type RuntimeHost,
} from '../../common/catalog/prepare-plugins.ts';
import type { Clock } from '../../common/clock/clock.ts';
import type { ConfigReport } from '../../common/config/config-error.ts';
import type { PluginBlock } from '../../common/config/plugins.ts';
import type { FindClusterAccess } from '../../common/kube/cluster-access.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { KeyManager } from '../../common/keymanager/key-manager.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Metrics } from '../../common/telemetry/metrics.ts';
import type { NodeAttestor } from '../attestation/node-attestor.ts';
import type { CredentialComposer } from '../ca/credential-composer.ts';
import type { UpstreamAuthority } from '../ca/upstream-authority.ts';
import type { Datastore } from '../datastore/datastore.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import type { EnrollmentGate } from '../enrollment/gate.ts';
import type { ReviewerFiles } from '../fleet/reviewer-files.ts';
import type { JoinTokenHost } from '../plugins/NodeAttestor/join_token/join-token.ts';
import type { BundlePublisher } from '../publication/bundle-publisher.ts';
import type { PublishedCopy } from '../publication/published-root.ts';
import { findBuiltIn, joinTokenBuiltIn, reasonFor } from './built-ins.ts';
import { findExternal } from './external/kinds.ts';
import { findSwap } from './swaps.ts';

/** What the server offers to its plugins before there is a datastore. */
interface PluginHost extends RuntimeHost {
  readonly trustDomain: TrustDomain;
  readonly clock: Clock;
  readonly version: string;
  readonly log?: Logger;
  /** The process environment, from which plugins discover their surroundings. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Aborts when the server stops. Plugins close their resources on it. */
  readonly signal?: AbortSignal;
}

/** What the server additionally offers to node attestors. */
interface NodeAttestorHost extends PluginHost {
  readonly tokens: Datastore['agents'];
  readonly ownBundle: () => Bundle | undefined;
  readonly bootstrapTokens?: JoinTokenHost['bootstrapTokens'];
  readonly enrollment: EnrollmentGate;
  readonly reviewers: Datastore['reviewers'];
  readonly reviewerFiles: ReviewerFiles;
  readonly clusterAccess: Map<string, FindClusterAccess>;
  readonly metrics: Metrics;
}

/** Plugins with validated configuration. Nothing is opened until a method is called. */
export interface PreparedPlugins {
  openDatastore(
    host: PluginHost & { readonly onSqliteOpen?: (connection: Connection) => void },
  ): Promise<Datastore>;
  createKeyManager(host: PluginHost & { readonly metrics?: Metrics }): Promise<KeyManager>;
  /** Resolves to undefined when the CA is self-signed. */
  createUpstreamAuthority(host: PluginHost): Promise<UpstreamAuthority | undefined>;
  /** Returns the attestors by the type that agents send. `join_token` is always included. */
  createNodeAttestors(host: NodeAttestorHost): Promise<ReadonlyMap<string, NodeAttestor>>;
  /** Creates the plugins of types BundlePublisher and Notifier. */
  createBundlePublishers(host: PluginHost): Promise<readonly BundlePublisher[]>;
  /** Returns the ConfigMaps that the built-in ones among them write. */
  findPublishedCopies(host: PluginHost): Promise<readonly PublishedCopy[]>;
  /** Returns the composers in configuration order, which is the order in which they apply. */
  createCredentialComposers(host: PluginHost): Promise<readonly CredentialComposer[]>;
  /** Briefly starts each external plugin and returns its notes on its configuration. */
  validate(runtime: PluginRuntime): Promise<readonly string[]>;
  /** Checks the plugins' prerequisites without starting any plugin. */
  check(host: CheckHost): Promise<readonly Finding[]>;
}

type Prepared = readonly PreparedPlugin<never>[];

/**
 * Finds and validates all plugins without starting any. Errors go into `report`; the result is
 * usable only if there are none.
 */
export async function preparePlugins(
  blocks: readonly PluginBlock[],
  report: ConfigReport,
): Promise<PreparedPlugins> {
  const prepared = await preparePluginBlocks(blocks, catalog, report);
  return {
    openDatastore: async (host) => (await create(prepared, 'DataStore', host)) as Datastore,
    createKeyManager: async (host) => (await create(prepared, 'KeyManager', host)) as KeyManager,
    createUpstreamAuthority: async (host) =>
      (await create(prepared, 'UpstreamAuthority', host)) as UpstreamAuthority | undefined,
    createNodeAttestors: (host) => createNodeAttestors(prepared, host),
    createBundlePublishers: (host) => createPublishers(prepared, host),
    async findPublishedCopies(host) {
      const builtIns = prepared.filter((plugin) => plugin.validate === undefined);
      return (await createPublishers(builtIns, host)).flatMap(({ copies = [] }) => copies);
    },
    createCredentialComposers: (host) => createCredentialComposers(prepared, host),
    validate: (runtime) => validateExternals(prepared, runtime),
    check: (host) => checkAll(prepared, host),
  };
}

/**
 * Creates the plugin of a type. `counts` guarantees at most one, and its own schema has decoded its
 * data.
 */
function create(prepared: Prepared, type: string, host: PluginHost): unknown {
  return prepared.find((plugin) => plugin.type === type)?.create(host as never);
}

function createPublishers(prepared: Prepared, host: PluginHost): Promise<BundlePublisher[]> {
  return Promise.all(
    prepared
      .filter(({ type }) => type === 'BundlePublisher' || type === 'Notifier')
      .map((plugin) => plugin.create(host as never) as Promise<BundlePublisher>),
  );
}

async function createCredentialComposers(
  prepared: Prepared,
  host: PluginHost,
): Promise<readonly CredentialComposer[]> {
  const composers: CredentialComposer[] = [];
  for (const plugin of prepared.filter(({ type }) => type === 'CredentialComposer')) {
    composers.push((await plugin.create(host as never)) as CredentialComposer);
  }
  return composers;
}

async function createNodeAttestors(
  prepared: Prepared,
  host: NodeAttestorHost,
): Promise<ReadonlyMap<string, NodeAttestor>> {
  const attestors = new Map<string, NodeAttestor>();
  const joinToken = await joinTokenBuiltIn();
  attestors.set(joinToken.name, (await joinToken.create({}, host as never)) as NodeAttestor);
  for (const plugin of prepared.filter(({ type }) => type === 'NodeAttestor')) {
    attestors.set(plugin.name, (await plugin.create(host as never)) as NodeAttestor);
  }
  return attestors;
}

const counts = {
  DataStore: [1, 1],
  KeyManager: [1, 1],
  NodeAttestor: [0, Infinity],
  UpstreamAuthority: [0, 1],
  Notifier: [0, Infinity],
  BundlePublisher: [0, Infinity],
  CredentialComposer: [0, Infinity],
} as const;

const catalog = { counts, findBuiltIn, findExternal, findSwap, reasonFor };
