import type { Labels } from '../../common/kube/kube-object.ts';
import { hasPort, sidecar, type PortRange } from '../sidecar/sidecar.ts';
import type { ProbeRoute } from '../sidecar/status-listeners.ts';
import { isSidecarPort, tcpPortsOf, type Container, type SidecarRecord } from './pod-spec.ts';

interface Target {
  readonly port: number | string;
  readonly host?: string;
}

/** A probe or a lifecycle hook. */
type Handler = Readonly<
  Partial<{
    httpGet:
      | (Target & {
          readonly path?: string;
          readonly scheme?: string;
          readonly httpHeaders?: readonly { readonly name: string; readonly value?: string }[];
        })
      | undefined;
    tcpSocket: Target | undefined;
    grpc:
      | (Target & { readonly mode?: string | undefined; readonly service?: string | null })
      | undefined;
    periodSeconds: number;
  }>
>;

const { status, firstGrpcProbe, lastGrpcProbe } = sidecar.ports;
const grpcPorts = [
  ...Array.from({ length: lastGrpcProbe - firstGrpcProbe + 1 }, (_, at) => firstGrpcProbe + at),
  ...sidecar.spareGrpcProbePorts,
];
const hookNames = ['postStart', 'preStop'];
const scrape = { port: 'prometheus.io/port', path: 'prometheus.io/path' };

/**
 * The kubelet and Prometheus have no identity. This points their requests at the sidecar, which
 * forwards only those requests, so that the application's ports can refuse plaintext clients.
 */
export class ProbeRewriter {
  readonly routes: ProbeRoute[] = [];
  readonly originals: SidecarRecord['originals'] = {};
  readonly warnings: string[] = [];
  readonly #excluded: readonly PortRange[];
  readonly #earlier: SidecarRecord['originals'];

  /** Requests to `excluded` ports stay as they are. `earlier` is from a pod that was injected before: a copy, a restored backup, a second admission. */
  constructor(excluded: readonly PortRange[], earlier: SidecarRecord['originals'] = {}) {
    this.#excluded = excluded;
    this.#earlier = earlier;
  }

  /** The sidecar's ports on which it serves gRPC probes. */
  get grpcPorts(): PortRange[] {
    return this.routes.flatMap(({ kind, at }): PortRange[] => (kind === 'grpc' ? [[at, at]] : []));
  }

  /** The ports that the probes use and that the rules would redirect. */
  get portsToExclude(): PortRange[] {
    return this.grpcPorts.filter(([port]) => !isSidecarPort(port));
  }

  forContainer(container: Container): Container {
    const rewrite = <T extends Readonly<Record<string, unknown>>>(
      owner: T,
      names: readonly string[],
    ): T => ({
      ...owner,
      ...Object.fromEntries(
        names
          .filter((name) => owner[name])
          .map((name) => [name, this.#forHandler(container, name, owner[name] as Handler)]),
      ),
    });
    const hooks = container['lifecycle'] as Record<string, unknown> | undefined;
    return {
      ...rewrite(container, ['startupProbe', 'readinessProbe', 'livenessProbe']),
      ...(hooks && { lifecycle: rewrite(hooks, hookNames) }),
    };
  }

  forScraper(given: Labels): Labels {
    const earlier =
      given[scrape.port] === String(status)
        ? (this.#earlier['prometheus'] as Labels | undefined)
        : {};
    const annotations = { ...given, ...earlier };
    const { [scrape.port]: port = '', [scrape.path]: path = '/metrics' } = annotations;
    const isScraped =
      annotations['prometheus.io/scrape'] === 'true' &&
      annotations['prometheus.io/scheme'] !== 'https';
    if (!isScraped || !this.#isRedirected(Number(port))) return annotations;
    const at = '/application/metrics';
    this.originals['prometheus'] = { [scrape.port]: port, [scrape.path]: path };
    this.routes.push({
      kind: 'http',
      at,
      port: Number(port),
      path: requestPath(withParameters(path, annotations)),
      ownHeaders: new Map(),
      isScrape: true,
    });
    return { ...annotations, [scrape.port]: String(status), [scrape.path]: at };
  }

  #forHandler(container: Container, name: string, given: Handler): Handler {
    const key = `${container.name}/${name}`;
    const isRewritten =
      isSidecarPort(Number(given.httpGet?.port)) || grpcPorts.includes(Number(given.grpc?.port));
    const earlier = isRewritten ? this.#earlier[key] : undefined;
    const handler: Handler =
      earlier === undefined ? given : { ...given, httpGet: undefined, ...earlier };
    const { httpGet, tcpSocket, grpc, periodSeconds = 10 } = handler;
    const target = httpGet ?? tcpSocket ?? grpc;
    if (target === undefined || (target.host ?? '') !== '') return handler;
    const port =
      tcpPortsOf(container).find((one) => one.name === target.port)?.containerPort ??
      Number(target.port);
    if (!this.#isRedirected(port)) return handler;
    if (grpc !== undefined) {
      const at = this.#grpcRoute(port, grpc.mode === 'TLS', grpc.service ?? '');
      if (at === undefined) return handler;
      this.originals[key] = { grpc };
      return { ...handler, grpc: { ...grpc, port: at, mode: undefined } };
    }
    this.originals[key] = { httpGet, tcpSocket };
    const at = `/probe/${key}`;
    if (httpGet === undefined) this.routes.push({ kind: 'tcp', at, port, periodSeconds });
    else {
      const byName = Map.groupBy(httpGet.httpHeaders ?? [], (header) => header.name.toLowerCase());
      const ownHeaders = new Map(
        byName
          .entries()
          .map(([header, all]) => [header, all.map(({ value = '' }) => value.trim()).join()]),
      );
      this.routes.push({
        kind: 'http',
        usesTls: httpGet.scheme === 'HTTPS',
        at,
        port,
        path: requestPath(httpGet.path),
        ownHeaders,
        isHook: hookNames.includes(name),
      });
    }
    return {
      ...handler,
      tcpSocket: undefined,
      httpGet: { ...httpGet, path: at, port: status, scheme: 'HTTP' },
    };
  }

  /** A gRPC probe has no path to route by, so each probed port gets its own port on the sidecar. */
  #grpcRoute(port: number, usesTls: boolean, service: string): number | undefined {
    const routes = this.routes.filter((route) => route.kind === 'grpc');
    const known = routes.find((route) => route.port === port && route.usesTls === usesTls);
    const at = known?.at ?? grpcPorts[routes.length];
    if (at === undefined) {
      this.warnings.push(
        `sigil: the sidecar serves gRPC probes of ${routes.length} ports; add ${port} to sigil/permissive-ports`,
      );
      return undefined;
    }
    if (known === undefined)
      this.routes.push({ kind: 'grpc', at, port, usesTls, services: [service] });
    else
      this.routes[this.routes.indexOf(known)] = {
        ...known,
        services: [...known.services, service],
      };
    return at;
  }

  #isRedirected(port: number): boolean {
    return (
      Number.isInteger(port) &&
      port > 0 &&
      port < 65_536 &&
      !isSidecarPort(port) &&
      !hasPort(this.#excluded, port)
    );
  }
}

/** Adds the query that the annotations `prometheus.io/param_NAME` declare, as the usual configuration of Prometheus does. */
function withParameters(path: string, annotations: Labels): string {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(annotations)) {
    const name = /^prometheus\.io\/param[-_.](.+)/.exec(key)?.[1];
    if (name !== undefined) query.append(name.replaceAll(/\W/g, '_'), value);
  }
  return query.size === 0 ? path : `${path}${path.includes('?') ? '&' : '?'}${query.toString()}`;
}

/** Returns the path and query, percent-encoded and with a leading slash. */
function requestPath(path = ''): string {
  const { pathname, search } = new URL(`http://pod/${path.replace(/^\//, '')}`);
  return pathname + search;
}
