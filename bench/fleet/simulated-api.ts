import { EventEmitter, once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { keyOfObject, type KubeObject } from '../../common/kube/kube-object.ts';
import { createKubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { kinds, type ClusterApi, type Draft } from './cluster-api.ts';

type Stored = Draft & KubeObject;
type Part = string | Buffer;

class Collection {
  readonly objects = new Map<string, Stored>();
  readonly watches = new Set<ServerResponse>();
  events: { readonly type: string; readonly object: Stored }[] = [];
  oldestVersion = 0;
  throttledUntilMs = 0;
  /** The lists whose pages a server is reading, by their versions. */
  readonly listings = new Map<number, Stored[]>();
}

/** Serves lists, watches, status patches, Secrets and token reviews, with far less CPU than a real API server needs. */
export class SimulatedApi implements ClusterApi {
  access = { port: 0, caPem: '', token: 'unchecked' };
  readonly #collections = new Map(
    [...Object.keys(kinds), 'clusterstaticentries', 'clusterfederatedtrustdomains'].map(
      (plural) => [plural, new Collection()],
    ),
  );
  readonly #lists = new EventEmitter();
  #version = 1;
  #writes = 0;
  /** The values of the state Secrets. */
  readonly #secrets = new Map<string, Record<string, unknown>>();

  static async start(): Promise<SimulatedApi> {
    const [api, pki, port] = [new SimulatedApi(), await createKubePki(), await freePort()];
    const { certPem: cert, keyPem: key } = await pki.issue(['127.0.0.1']);
    const server = createServer({ cert, key, keepAliveTimeout: 0 }, (request, response) => {
      api.#serve(request, response).catch((error: unknown) => {
        response.statusCode = (error instanceof KubeApiError && error.status) || 500;
        response.end(JSON.stringify({ message: String(error) }));
      });
    });
    await once(server.listen(port, '127.0.0.1'), 'listening');
    api.access = { ...api.access, port, caPem: pki.caPem };
    return api;
  }

  put(plural: string, draft: Draft, isDeleted = false): void {
    const { objects, events, watches } = this.#collection(plural);
    const metadata = { ...draft.metadata, uid: `uid-${draft.metadata.name}` };
    const key = keyOfObject({ metadata });
    const before = objects.get(key);
    const generation = (before?.metadata.generation ?? 0) + Number(draft.spec !== before?.spec);
    const resourceVersion = String(++this.#version);
    const object = { ...before, ...draft, metadata: { ...metadata, generation, resourceVersion } };
    if (isDeleted) objects.delete(key);
    else objects.set(key, object);
    const event = { type: isDeleted ? 'DELETED' : before ? 'MODIFIED' : 'ADDED', object };
    events.push(event);
    for (const watch of watches) watch.write(lineOf(event));
  }

  remove(plural: string, draft: Draft): void {
    this.put(plural, draft, true);
  }

  flush = () => Promise.resolve();
  tokenOf = (node: string) => Promise.resolve(node);
  countWrites = () => Promise.resolve(this.#writes);
  list = (plural: string) => Promise.resolve([...this.#collection(plural).objects.values()]);

  /** Ends the watch of pods, and answers its resumption with 410 Gone. */
  async forceRelist() {
    const pods = this.#collection('pods');
    [pods.oldestVersion, pods.events] = [++this.#version, []];
    for (const watch of pods.watches) watch.end();
    pods.watches.clear();
    const ended = once(this.#lists, 'end pods');
    await once(this.#lists, 'start pods');
    return () => ended;
  }

  /** Ends the watches of a kind, and answers new ones with 429 for a while. */
  throttle(plural: string, ms: number): void {
    const collection = this.#collection(plural);
    collection.throttledUntilMs = Date.now() + ms;
    for (const watch of collection.watches) watch.end();
    collection.watches.clear();
  }

  bytesOfSecret(name: string): number {
    const values = Object.values(this.#secrets.get(name) ?? {});
    return values.reduce(
      (sum: number, value) => sum + Buffer.byteLength(String(value), 'base64'),
      0,
    );
  }

  #patchSecret(name: string, patch: unknown): string {
    const merged = Object.entries({ ...this.#secrets.get(name), ...(patch as object) });
    const data = Object.fromEntries(merged.filter(([, value]) => value !== null));
    this.#secrets.set(name, data);
    return JSON.stringify({ metadata: { name, resourceVersion: '1' }, data });
  }

  #collection(plural: string): Collection {
    const collection = this.#collections.get(plural);
    if (collection === undefined) throw new KubeApiError(404, 'not served');
    return collection;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'https://127.0.0.1');
    const path = pathname.split('/').slice(pathname.startsWith('/apis/') ? 4 : 3);
    const namespace = path[0] === 'namespaces' && path.length > 2 ? path.splice(0, 2).slice(1) : [];
    const [plural = '', name] = path;
    const body = request.method === 'GET' ? undefined : ((await json(request)) as Draft);
    if (plural === 'tokenreviews') return response.end(JSON.stringify(reviewOf(body?.spec)));
    if (plural === 'secrets') return response.end(this.#patchSecret(name ?? '', body?.['data']));
    if (body !== undefined) this.#writes++;
    if (request.method === 'POST') return response.end('{}');
    if (query.has('watch')) return this.#watch(this.#collection(plural), query, response);
    if (name === undefined) return response.end(this.#page(plural, query));
    const object = this.#collection(plural).objects.get([...namespace, name].join('/'));
    if (object === undefined) throw new KubeApiError(404, 'not found');
    if (body !== undefined) this.put(plural, { ...object, ...body });
    return response.end(join(partsOf(object)));
  }

  #page(plural: string, query: URLSearchParams): Buffer {
    const collection = this.#collection(plural);
    const [version = this.#version, from = 0] = query.get('continue')?.split('-').map(Number) ?? [];
    if (from === 0) {
      collection.listings.set(version, [...collection.objects.values()]);
      this.#lists.emit(`start ${plural}`);
    }
    const items = collection.listings.get(version) ?? [];
    const to = from + Number(query.get('limit') ?? Infinity);
    if (to >= items.length) this.#lists.emit(`end ${plural}`);
    const metadata = {
      resourceVersion: `${version}`,
      continue: to < items.length ? `${version}-${to}` : '',
    };
    const parts = items.slice(from, to).flatMap((object) => [',', ...partsOf(object)]);
    return join([`{"metadata":${JSON.stringify(metadata)},"items":[`, ...parts.slice(1), ']}']);
  }

  #watch(collection: Collection, query: URLSearchParams, response: ServerResponse): unknown {
    const { events, watches, oldestVersion } = collection;
    if (Date.now() < collection.throttledUntilMs)
      return response.writeHead(429, { 'retry-after': '1' }).end('Too many requests');
    const since = Number(query.get('resourceVersion'));
    if (since < oldestVersion)
      return response.end(JSON.stringify({ type: 'ERROR', object: { code: 410 } }));
    response.flushHeaders();
    const at = events.findLastIndex(
      ({ object }) => Number(object.metadata.resourceVersion) <= since,
    );
    for (const event of events.slice(at + 1)) response.write(lineOf(event));
    watches.add(response);
    const end = () => watches.delete(response) && response.end();
    setTimeout(end, Number(query.get('timeoutSeconds')) * 1000);
    return response.on('close', end);
  }
}

function reviewOf({ token, audiences }: Draft['spec'] = {}) {
  const pod = `agent-${String(token)}`;
  const extra = {
    'authentication.kubernetes.io/pod-name': [pod],
    'authentication.kubernetes.io/pod-uid': [`uid-${pod}`],
  };
  const user = { username: 'system:serviceaccount:sigil:sigil-agent', extra };
  return { status: { authenticated: true, audiences, user } };
}

function lineOf({ type, object }: Collection['events'][number]): Buffer {
  return join([`{"type":"${type}","object":`, ...partsOf(object), '}\n']);
}

function partsOf({ template, spec, ...rest }: Stored): Part[] {
  const text = JSON.stringify({ ...rest, spec });
  return template === undefined ? [text] : [`${text.slice(0, -2)},`, template, '}}'];
}

function join(parts: readonly Part[]): Buffer {
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)));
}
