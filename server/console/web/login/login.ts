import type { ComponentChildren } from 'preact';
import type { Viewer } from '../../sheet.ts';

/** A way to sign in. Its methods throw UNAUTHENTICATED or PERMISSION_DENIED with words for the visitor. */
export interface Login {
  /** What a visitor without a session sees; `next` is the page that they wanted. */
  invite(next: string): ComponentChildren;
  /** Sends the visitor to a provider. The browser keeps `memo` until it is back. */
  begin?(): Promise<{ readonly url: string; readonly memo: string }>;
  finish(attempt: {
    readonly query: URLSearchParams;
    readonly form: URLSearchParams;
    readonly memo: string;
  }): Promise<Grant>;
}

export interface Grant {
  readonly viewer: Viewer;
  readonly lifeMs: number;
  /** Asks again what the viewer may see. */
  readonly review?: () => Promise<Viewer>;
}

export const seesAll = (name: string): Viewer => ({ name, sees_all: true, namespaces: [] });
export const hourMs = 3_600_000;
