import { KubeApiError } from '../../common/kube/kube-client.ts';

interface StoredSecret {
  metadata: { resourceVersion: string };
  data: Record<string, string>;
}

/** The state Secrets of the namespace `sigil`, with an API server's rules for versions and size. */
export class FakeSecrets {
  /** By name. Other objects, such as a pod, can be added. */
  readonly objects = new Map<string, object>();
  /** Runs around each patch, which `apply` carries out. */
  onPatch = (apply: () => object): Promise<object> => Promise.resolve().then(apply);
  /** The names that the server's role lacks. */
  readonly forbidden = new Set<string>();
  /** The number of changes. */
  version = 0;

  create(name: string, data: StoredSecret['data'] = {}): void {
    this.objects.set(name, { metadata: { resourceVersion: String(++this.version) }, data });
  }

  dataOf(name: string): StoredSecret['data'] {
    return this.#find(name).data;
  }

  get(path: string): Promise<unknown> {
    return Promise.resolve().then(() => this.#find(nameOf(path)));
  }

  /** Supports only the creation of an empty Secret. */
  apply(path: string): Promise<unknown> {
    if (!this.objects.has(nameOf(path))) this.create(nameOf(path));
    return this.get(path);
  }

  mergePatch(path: string, patch: unknown): Promise<unknown> {
    return this.onPatch(() => {
      const [name, { metadata, data }] = [nameOf(path), patch as Partial<StoredSecret>];
      const stored = this.#find(name);
      if (metadata?.resourceVersion && metadata.resourceVersion !== stored.metadata.resourceVersion)
        throw new KubeApiError(409, 'the object has been modified');
      const values = Object.entries({ ...stored.data, ...data }).filter(([, value]) => value);
      if (values.reduce((sum, [, value]) => sum + Buffer.byteLength(value, 'base64'), 0) > 2 ** 20)
        throw new KubeApiError(422, 'data: Too long');
      const merged = Object.fromEntries(values);
      if (JSON.stringify(merged) !== JSON.stringify(stored.data)) this.create(name, merged);
      return this.#find(name);
    });
  }

  #find(name: string): StoredSecret {
    if (this.forbidden.has(name)) throw new KubeApiError(403, `"${name}" is forbidden`);
    const found = this.objects.get(name);
    if (found === undefined) throw new KubeApiError(404, `"${name}" not found`);
    return found as StoredSecret;
  }
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
