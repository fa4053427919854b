import type { ComponentChildren } from 'preact';
import { renderToString } from 'preact-render-to-string';
import type { HttpResponse } from '../../../common/http/http-server.ts';
import type { Visit } from './cells.ts';
import { html } from './html.ts';
import { searchView } from './sheet-view.ts';

interface Frame {
  readonly status: number;
  readonly title: string;
  readonly trustDomain?: string;
  /** Absent before the login. */
  readonly visit?: Visit;
}

/** Wraps content in a complete HTML page. */
export function framed(
  { status, title, trustDomain, visit }: Frame,
  ...content: ComponentChildren[]
): HttpResponse {
  const isLive = visit !== undefined && new URLSearchParams(visit.query).has('live');
  const page = html`<html lang="en">
    <head>
      <meta charset="utf-8" />
      <meta name="viewport" content="width=device-width, initial-scale=1" />
      ${isLive && html`<meta http-equiv="refresh" content="10" />`}
      <title>${[title, trustDomain ?? [], 'Sigil'].flat().join(' · ')}</title>
      <link rel="stylesheet" href="/console.css" />
      <link rel="icon" href="/icon.svg" />
    </head>
    <body>
      <header>
        <a class="unseen" href="#content">Skip to the content</a>
        <div class="bar">
          <a class="brand" href="/"><img src="/icon.svg" alt="" width="26" height="26" />Sigil</a>
          <span class="domain">${trustDomain}</span>
          ${visit && searchView('/search', 'Search', 'Pod, node or SPIFFE ID', visit)}
        </div>
        ${visit && html`<div class="bar">${menuView(visit)}${ageView(visit, isLive)}</div>`}
      </header>
      <main id="content" tabindex="-1" class=${visit ? undefined : 'narrow'}>${content}</main>
      ${
        visit?.viewer.name &&
        html`<footer>
          <form method="post" action="/logout">
            <span>Signed in as ${visit.viewer.name}</span><button>Sign out</button>
          </form>
        </footer>`
      }
    </body>
  </html>`;
  return {
    status,
    contentType: 'text/html; charset=utf-8',
    body: `<!doctype html>${renderToString(page)}`,
  };
}

function menuView({ path, viewer }: Visit): ComponentChildren {
  const items = Object.entries({
    ...menu,
    ...(viewer.sees_all && fullViewerMenu),
    History: ['/history'],
  });
  return html`<nav aria-label="Main">
    ${items.map(([name, paths]) => html`<a href=${paths[0]} aria-current=${paths.includes(path) ? 'page' : undefined}>${name}</a>`)}
  </nav>`;
}

function ageView({ query, atMs }: Visit, isLive: boolean): ComponentChildren {
  const other = new URLSearchParams(query);
  if (isLive) other.delete('live');
  else other.set('live', '1');
  return html`<p class="age">
    <span>As of ${new Date(atMs).toISOString().slice(11, 19)} UTC</span
    ><a href="?${other.toString()}">${isLive ? 'Stop refreshing' : 'Keep refreshing'}</a>
  </p>`;
}

const menu = {
  Overview: ['/'],
  Traffic: ['/traffic', '/namespace', '/call'],
  Policies: ['/policies'],
  Workloads: ['/workloads', '/workload'],
  Identities: ['/identities', '/identity'],
};
const fullViewerMenu = {
  Agents: ['/agents', '/agent'],
  Resources: ['/resources', '/resource'],
  'CA rotation': ['/authorities', '/authority'],
  Federation: ['/partners', '/partner'],
};
