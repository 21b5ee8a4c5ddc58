// The frame of every chart: title, axes with units, and a plot that draws in these units. Colours and fonts come from
// the page (chart.css), so that a chart works in light mode, in dark mode and in print.
//
//   title                      a chart is 400 units wide: about a pixel each, from a phone up to a column
//   y, with its unit
//   │ ┌ plot ─────────┐
//   │ │               │
//   └─────────────────┘
//       x, with its unit
import { escaped } from '../page/escaped.ts';
import type { Scale } from './scale.ts';

type Attributes = Readonly<Record<string, string | number>>;

const numberOf = (value: string | number) =>
  typeof value === 'number' ? String(Math.round(value * 100) / 100) : escaped(value);

export function element(name: string, attributes: Attributes, ...inside: string[]): string {
  const all = Object.entries(attributes).map(([key, value]) => ` ${key}="${numberOf(value)}"`);
  return `<${name}${all.join('')}>${inside.join('')}</${name}>`;
}

export const textAt = (at: Attributes, said: string) => element('text', at, escaped(said));

/** The sample line of a series in a legend. `look`: its CSS class. */
export function lineKey(look: string): string {
  const line = element('path', { class: `line ${look}`, d: 'M2 4h22' });
  return element('svg', { class: 'key', viewBox: '0 0 26 8', 'aria-hidden': 'true' }, line);
}

export type Axis = { readonly label?: string; readonly scale: Scale };
type Axes = { readonly x: Axis; readonly y: Axis };

export type Panel = Axes & {
  readonly title: string;
  /** Description for readers who cannot see the chart. */
  readonly says: string;
};

/** Size of a chart, and the edges of its plot. */
type Box = Readonly<Record<'width' | 'height' | 'left' | 'right' | 'top' | 'bottom', number>>;

const usual: Box = { width: 400, height: 268, left: 50, right: 390, top: 44, bottom: 226 };

/** A point in the units of the axes. */
export type Point = readonly [x: number, y: number];

/** The area between two axes. */
export function plotOf({ x, y }: Axes, box = usual) {
  /** `across` and `up` map a fraction of the x or y axis to an SVG coordinate. */
  const across = (share: number) => box.left + share * (box.right - box.left);
  const up = (share: number) => box.bottom - share * (box.bottom - box.top);
  const placeOf = ([a, b]: Point): Point => [across(x.scale.place(a)), up(y.scale.place(b))];
  return {
    across,
    up,
    placeOf,
    line(name: string, from: Point, to: Point): string {
      const [[x1, y1], [x2, y2]] = [placeOf(from), placeOf(to)];
      return element('line', { class: name, x1, y1, x2, y2 });
    },
    /** A line through all points. With `isClosed`, a polygon. */
    path(name: string, points: readonly Point[], isClosed = false): string {
      const places = points
        .map(placeOf)
        .map((place) => place.map((one) => one.toFixed(1)).join(' '));
      return element('path', { class: name, d: `M${places.join('L')}${isClosed ? 'Z' : ''}` });
    },
    dots(name: string, points: readonly Point[], r: number): string {
      const places = points.map(placeOf);
      return places.map(([cx, cy]) => element('circle', { class: name, cx, cy, r })).join('');
    },
  };
}

/** Width of a digit beside an axis. */
const digitWidth = 7;

/** Tick labels of the x axis. If they would overlap, every second one is dropped. */
function ticksBelow({ ticks }: Scale, across: (share: number) => number) {
  const all = ticks.map(({ place, text }) => {
    // Align the labels at both ends inwards, so that they do not overlap the y axis's labels.
    const anchor = place > 0.98 ? 'end' : place < 0.02 ? 'start' : 'middle';
    const [x, width] = [across(place), digitWidth * text.length];
    const from = x - width * { start: 0, middle: 0.5, end: 1 }[anchor];
    return { text, x, anchor, from, to: from + width };
  });
  const touch = all.some(({ from }, i) => i > 0 && from < all[i - 1]!.to);
  return touch ? all.filter((_, i) => i % 2 === 0) : all;
}

/** Both axes with their numbers and labels. */
export function axesOf(axes: Axes, box = usual): string {
  const { across, up } = plotOf(axes, box);
  const { left, right, bottom } = box;
  const below = ticksBelow(axes.x.scale, across).map(({ x, anchor, text }) =>
    textAt({ class: 'tick', x, y: bottom + 16, 'text-anchor': anchor }, text),
  );
  const beside = axes.y.scale.ticks.map(({ place, text }) => {
    const y = up(place);
    const line = element('line', { class: 'grid', x1: left, x2: right, y1: y, y2: y });
    return line + textAt({ class: 'tick', x: left - 7, y: y + 4, 'text-anchor': 'end' }, text);
  });
  const middle = { class: 'label', x: (left + right) / 2, y: bottom + 34, 'text-anchor': 'middle' };
  return [
    ...beside,
    textAt({ class: 'label', x: 2, y: 32 }, axes.y.label ?? ''),
    element('line', { class: 'axis', x1: left, x2: right, y1: bottom, y2: bottom }),
    ...below,
    textAt(middle, axes.x.label ?? ''),
  ].join('');
}

/** Draws a chart around `inside`. */
export function framed({ title, says, ...axes }: Panel, inside: string): string {
  const box = { viewBox: `0 0 ${usual.width} ${usual.height}`, role: 'img', class: 'chart' };
  return element(
    'svg',
    { xmlns: 'http://www.w3.org/2000/svg', ...box },
    element('title', {}, escaped(`${title}: ${says}`)),
    textAt({ class: 'title', x: 2, y: 13 }, title),
    axesOf(axes),
    inside,
  );
}
