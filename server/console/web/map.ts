import type { ComponentChildren } from 'preact';
import type { Arrow } from '../sheet.ts';
import { findHref, type Visit } from './cells.ts';
import { html } from './html.ts';

type End = Arrow['from'];

/**
 * Draws callers on the left and callees on the right, so no arrow passes behind a box, even if calls form a cycle.
 * A narrow screen shows the same arrows as a list.
 */
export function mapView(arrows: readonly Arrow[], visit: Visit): ComponentChildren {
  const sorted = arrows.toSorted((a, b) => nameOf(a.to).localeCompare(nameOf(b.to)));
  const callers = columnOf(sorted, 'from');
  const called = columnOf(
    callers.boxes.flatMap((box) => box.arrows),
    'to',
  );
  const right = width - boxWidth;

  const arrowView = (arrow: Arrow) => {
    const [from = 0, to = 0] = [callers.ports.get(arrow), called.ports.get(arrow)];
    const bend = right - labelWidth;
    const middle = (boxWidth + bend) / 2;
    return html`<g
      class="arrow ${arrow.tone}"
      role="img"
      aria-label="${nameOf(arrow.from)} to ${nameOf(arrow.to)}: ${arrow.state}"
    >
      <path
        class="line"
        d="M${boxWidth} ${from}C${middle} ${from} ${middle} ${to} ${bend} ${to}H${right - 8}"
      />
      <path d="M${right - 1} ${to}l-9 -5v10z" />
      <text x=${right - 16} y=${to - 6} text-anchor="end">${arrow.state}</text>
    </g>`;
  };
  const boxView = (x: number, { end, top, height }: (typeof called.boxes)[number]) => {
    const name = nameOf(end);
    return html`<a href=${typeof end === 'string' ? undefined : findHref(end, visit)}>
      <title>${name}</title>
      <rect x=${x} y=${top} width=${boxWidth - 1} height=${height} rx="8" />
      <text x=${x + 14} y=${top + height / 2 + 5}
        >${name.length > 28 ? `${name.slice(0, 12)}…${name.slice(-15)}` : name}</text
      >
    </a>`;
  };
  return html`<div
    class="map"
    tabindex="0"
    role="group"
    aria-label="Map of calls. The table Calls has the same."
  >
    <svg viewBox="0 0 ${width} ${Math.max(callers.bottom, called.bottom)}">
      <text class="side" x="2" y="14">Caller</text>
      <text class="side" x=${right} y="14">Called</text>
      ${arrows.toReversed().map(arrowView)} ${callers.boxes.map((box) => boxView(1, box))}
      ${called.boxes.map((box) => boxView(right, box))}
    </svg>
    <ul>
      ${sorted.map(
        ({ from, to, tone, state }) =>
          html`<li>
            ${nameOf(from)} → ${nameOf(to)}: <span class="arrow ${tone}">${state}</span>
          </li>`,
      )}
    </ul>
  </div>`;
}

/** Lays out one column. A box grows with its arrows, so that each label has its own space. */
function columnOf(all: readonly Arrow[], side: 'from' | 'to') {
  const ports = new Map<Arrow, number>();
  let bottom = 26;
  const boxes = [...Map.groupBy(all, (arrow) => nameOf(arrow[side])).values()].map((arrows) => {
    const [top, height] = [bottom, arrows.length * lane + 14];
    for (const [at, arrow] of arrows.entries()) ports.set(arrow, top + 7 + (at + 0.5) * lane);
    bottom += height + 12;
    return { end: arrows[0]?.[side] ?? '', arrows, top, height };
  });
  return { boxes, ports, bottom };
}

const nameOf = (end: End) => (typeof end === 'string' ? end : end.name);
const width = 900;
const boxWidth = 240;
const labelWidth = 130;
const lane = 26;
