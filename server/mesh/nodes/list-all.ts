import type { ClusterReader } from '../../../common/catalog/finding.ts';
import type { KubeObject } from '../../../common/kube/kube-object.ts';

/** Yields the objects of a collection, which it reads in pages. */
export async function* listAll(
  api: ClusterReader,
  path: string,
  selectors: Readonly<Record<string, string>>,
  signal: AbortSignal,
): AsyncGenerator<KubeObject> {
  const query = new URLSearchParams({ ...selectors, limit: '250' });
  do {
    const page = (await api.get(`${path}?${query.toString()}`, signal)) as {
      readonly metadata: { readonly continue?: string };
      readonly items: readonly KubeObject[];
    };
    yield* page.items;
    query.set('continue', page.metadata.continue ?? '');
  } while (query.get('continue') !== '');
}
