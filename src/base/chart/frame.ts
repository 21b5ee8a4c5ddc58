// The frame of every chart: title, axes with units, and a plot that draws in these units. Colours and fonts come from
// the page (chart.css), so that a chart works in light mode, in dark mode and in print.
//
//   title                      a chart is 400 units wide: about a pixel each, from a phone up to a column
//   y, with its unit
//   │ ┌ plot ─────────┐
//   │ │               │
//   └─────────────────┘
//       x, with its unit
import { escapeHtml } from '../page/escape-html.ts';
import type { Scale } from './scale.ts';

type Attributes = Readonly<Record<string, string | number>>;

const formatAttribute = (value: string | number) =>
  typeof value === 'number' ? String(Math.round(value * 100) / 100) : escapeHtml(value);

export function element(name: string, attributes: Attributes, ...children: string[]): string {
  const all = Object.entries(attributes).map(
    ([key, value]) => ` ${key}="${formatAttribute(value)}"`,
  );
  return `<${name}${all.join('')}>${children.join('')}</${name}>`;
}

export const textElement = (attributes: Attributes, text: string) =>
  element('text', attributes, escapeHtml(text));

/** The sample line of a series in a legend.  */
export function lineKey(className: string): string {
  const line = element('path', { class: `line ${className}`, d: 'M2 4h22' });
  return element('svg', { class: 'key', viewBox: '0 0 26 8', 'aria-hidden': 'true' }, line);
}

export type Axis = { readonly label?: string; readonly scale: Scale };
type Axes = { readonly x: Axis; readonly y: Axis };

export type Panel = Axes & {
  readonly title: string;
  /** Description for readers who cannot see the chart. */
  readonly description: string;
};

/** Size of a chart, and the edges of its plot. */
type Box = Readonly<Record<'width' | 'height' | 'left' | 'right' | 'top' | 'bottom', number>>;

const defaultBox: Box = { width: 400, height: 268, left: 50, right: 390, top: 44, bottom: 226 };

/** A point in the units of the axes. */
export type Point = readonly [x: number, y: number];

/** The area between two axes. */
export function createPlot({ x, y }: Axes, box = defaultBox) {
  /** `toX` and `toY` map a fraction of the x or y axis to an SVG coordinate. */
  const toX = (fraction: number) => box.left + fraction * (box.right - box.left);
  const toY = (fraction: number) => box.bottom - fraction * (box.bottom - box.top);
  const toPixel = ([a, b]: Point): Point => [
    toX(x.scale.toFraction(a)),
    toY(y.scale.toFraction(b)),
  ];
  return {
    toX,
    toY,
    toPixel,
    line(name: string, from: Point, to: Point): string {
      const [[x1, y1], [x2, y2]] = [toPixel(from), toPixel(to)];
      return element('line', { class: name, x1, y1, x2, y2 });
    },
    /** A line through all points. With `isClosed`, a polygon. */
    path(name: string, points: readonly Point[], isClosed = false): string {
      const pixels = points
        .map(toPixel)
        .map((pixel) => pixel.map((coordinate) => coordinate.toFixed(1)).join(' '));
      return element('path', { class: name, d: `M${pixels.join('L')}${isClosed ? 'Z' : ''}` });
    },
    dots(name: string, points: readonly Point[], r: number): string {
      const pixels = points.map(toPixel);
      return pixels.map(([cx, cy]) => element('circle', { class: name, cx, cy, r })).join('');
    },
  };
}

/** Width of a digit beside an axis. */
const digitWidth = 7;

/** Tick labels of the x axis. If they would overlap, every second one is dropped. */
function layOutXTicks({ ticks }: Scale, toX: (fraction: number) => number) {
  const all = ticks.map(({ position, text }) => {
    // Align the labels at both ends inwards, so that they do not overlap the y axis's labels.
    const anchor = position > 0.98 ? 'end' : position < 0.02 ? 'start' : 'middle';
    const [x, width] = [toX(position), digitWidth * text.length];
    const from = x - width * { start: 0, middle: 0.5, end: 1 }[anchor];
    return { text, x, anchor, from, to: from + width };
  });
  const overlaps = all.some(({ from }, i) => i > 0 && from < all[i - 1]!.to);
  return overlaps ? all.filter((_, i) => i % 2 === 0) : all;
}

/** Both axes with their numbers and labels. */
export function renderAxes(axes: Axes, box = defaultBox): string {
  const { toX, toY } = createPlot(axes, box);
  const { left, right, bottom } = box;
  const xTicks = layOutXTicks(axes.x.scale, toX).map(({ x, anchor, text }) =>
    textElement({ class: 'tick', x, y: bottom + 16, 'text-anchor': anchor }, text),
  );
  const yTicks = axes.y.scale.ticks.map(({ position, text }) => {
    const y = toY(position);
    const line = element('line', { class: 'grid', x1: left, x2: right, y1: y, y2: y });
    return line + textElement({ class: 'tick', x: left - 7, y: y + 4, 'text-anchor': 'end' }, text);
  });
  const middle = { class: 'label', x: (left + right) / 2, y: bottom + 34, 'text-anchor': 'middle' };
  return [
    ...yTicks,
    textElement({ class: 'label', x: 2, y: 32 }, axes.y.label ?? ''),
    element('line', { class: 'axis', x1: left, x2: right, y1: bottom, y2: bottom }),
    ...xTicks,
    textElement(middle, axes.x.label ?? ''),
  ].join('');
}

/** Draws a chart around `children`. */
export function renderChart({ title, description, ...axes }: Panel, children: string): string {
  const box = {
    viewBox: `0 0 ${defaultBox.width} ${defaultBox.height}`,
    role: 'img',
    class: 'chart',
  };
  return element(
    'svg',
    { xmlns: 'http://www.w3.org/2000/svg', ...box },
    element('title', {}, escapeHtml(`${title}: ${description}`)),
    textElement({ class: 'title', x: 2, y: 13 }, title),
    renderAxes(axes),
    children,
  );
}
