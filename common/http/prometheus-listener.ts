import type { TLSSocket } from 'node:tls';
import type { Clock } from '../clock/clock.ts';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { readSavedFile } from '../files/saved-file.ts';
import type { Logger } from '../log/logger.ts';
import { presentedChain } from '../rpc/presented-chain.ts';
import type { Bundle } from '../spiffe/bundle.ts';
import type { TrustDomain } from '../spiffe/trust-domain.ts';
import type { PrometheusMetrics } from '../telemetry/prometheus.ts';
import type { TelemetryConfig } from '../telemetry/telemetry-schema.ts';
import type { KeyPair } from '../x509/keys.ts';
import { tlsPemOf } from '../x509/pem.ts';
import { verifyX509Svid } from '../x509/svid.ts';
import { createHttpServer, type HttpServer } from './http-server.ts';
import type { HttpTls } from './server-tls.ts';

/** A program's own X509-SVID, and the bundles that it trusts. */
export interface OwnIdentity {
  /** Throws while the program has none. */
  readonly svid: () => { readonly chainDer: readonly Uint8Array[]; readonly keyPair: KeyPair };
  readonly bundleOf: (trustDomain: TrustDomain) => Bundle | undefined;
}

export interface PrometheusHost {
  /** Returns undefined while the program starts. */
  readonly identity: () => OwnIdentity | undefined;
  readonly requirePqKem: boolean | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

type Listener = NonNullable<TelemetryConfig['Prometheus']>;
type TlsConfig = NonNullable<Listener['tls']>;

/** Serves the metrics on every path, as SPIRE does. The caller must close the returned server. */
export function servePrometheus(
  metrics: PrometheusMetrics,
  { tls, ...address }: Listener,
  host: PrometheusHost,
): Promise<HttpServer> {
  const metricsOf = async () => ({
    status: 200,
    contentType: metrics.contentType,
    body: await metrics.render(),
  });
  const secure = tls && {
    tls: certificateSource(tls, host),
    verifyClient: clientVerifier(tls.authorized_spiffe_ids, host),
    requirePqKem: host.requirePqKem,
  };
  return createHttpServer({
    ...address,
    ...secure,
    routes: {},
    fallback: metricsOf,
    log: host.log,
  });
}

/** Reads the files or the X509-SVID for each connection, so that renewals take effect. */
function certificateSource(config: TlsConfig, { identity }: PrometheusHost): () => HttpTls {
  const read = (path: string) => readSavedFile(path).toString();
  const readOwn = () => {
    if (!config.use_spire_svid)
      return { certPem: read(config.cert_file), keyPem: read(config.key_file) };
    const svid = identity()?.svid();
    // Handshakes fail until the program has started.
    const { chainPem = '', keyPem = '' } = svid ? tlsPemOf(svid) : {};
    return { certPem: chainPem, keyPem };
  };
  const readClientCa = () => {
    const clientCaPem = read(config.client_ca_file);
    // Node would trust the public roots instead.
    if (clientCaPem === '') throw new SpiffeError('CONFIG_INVALID', 'client_ca_file is empty');
    return { clientCaPem };
  };
  return () => ({ ...readOwn(), ...(config.client_ca_file !== '' && readClientCa()) });
}

function clientVerifier(ids: readonly string[], { identity, clock }: PrometheusHost) {
  if (ids.length === 0) return undefined;
  const rootsOf = (name: TrustDomain) =>
    identity()
      ?.bundleOf(name)
      ?.x509Authorities.map(({ der }) => der);
  return (socket: TLSSocket) => {
    const { spiffeId } = verifyX509Svid(presentedChain(socket), rootsOf, clock.now());
    if (ids.includes(spiffeId)) return;
    throw new SpiffeError('PERMISSION_DENIED', `${spiffeId} is not in authorized_spiffe_ids`);
  };
}
