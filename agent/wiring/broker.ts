import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { OwnIdentity } from '../../common/http/prometheus-listener.ts';
import { createRpcServer } from '../../common/rpc/server/rpc-server.ts';
import type { TlsIdentities } from '../../common/rpc/server/tls-listener.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { tlsPemOf } from '../../common/x509/pem.ts';
import { verifyX509Svid } from '../../common/x509/svid.ts';
import { createBrokerApi } from '../broker/broker-api.ts';
import { findBindAddress, type BrokerConfig } from '../config-broker.ts';
import type { AgentPlugins } from '../catalog/catalog.ts';
import type { AgentContext } from '../context.ts';
import { readProcess } from '../pods/process-cgroup.ts';
import type { Identities } from './identities.ts';
import { ownIdentity } from './own-identity.ts';
import type { Workloads } from './workloads.ts';

/** Serves the SPIFFE Broker API over mTLS. Throws when an address cannot be bound. */
export async function startBroker(
  context: AgentContext,
  config: BrokerConfig,
  { workloadAttestors }: AgentPlugins,
  { manager, jwtSvids }: Identities,
  { attest, serving }: Workloads,
): Promise<void> {
  const { clock, lifecycle, procPath, spire } = context;
  const { brokers, socket_path: path } = config;
  const log = context.log.child({ subsystem_name: 'broker_api' });
  const identity = ownIdentity(context, manager, serving);
  const tls = {
    credentials: () => tlsPemOf(identity.svid()),
    verifyClient: brokerVerifier(context, config, identity),
    requirePqKem: context.config.requirePqKem,
  };
  const serve = (network: 'unix' | 'tcp', address: string) => {
    const methods = createBrokerApi({
      brokers,
      manager,
      jwtSvids,
      attest,
      clock,
      log,
      isTcp: network === 'tcp',
      checkServing: () => serving.check(),
      startTimeOf: (pid) => readProcess(procPath, pid).startTime,
      findObjects: () => workloadAttestors.find(({ objects }) => objects)?.objects,
    });
    const server = createRpcServer({ methods, interceptors: [spire.interceptor], clock, log });
    lifecycle.defer(`broker endpoint ${address}`, () => server.close({ graceMs: 1000 }));
    log.info('Starting SPIFFE Broker Endpoint', { network, address });
    return server;
  };
  const address = findBindAddress(config.bind_address);
  if (path) await serve('unix', path).listenUnixTls({ ...tls, path, mode: 0o770 });
  if (address) await serve('tcp', config.bind_address).listenTls({ ...tls, ...address });
}

function brokerVerifier(
  { clock }: AgentContext,
  { brokers }: BrokerConfig,
  { bundleOf }: OwnIdentity,
): TlsIdentities['verifyClient'] {
  const rootsOf = (name: TrustDomain) => bundleOf(name)?.x509Authorities.map(({ der }) => der);
  return (chainDer) => {
    const { spiffeId, leaf } = verifyX509Svid(chainDer, rootsOf, clock.now());
    if (!brokers.some(({ id }) => id === spiffeId))
      throw new SpiffeError('UNAUTHENTICATED', `${spiffeId} is not in experimental.broker.brokers`);
    return { spiffeId, serialNumber: leaf.serialNumber, notAfterMs: leaf.notAfterMs };
  };
}
