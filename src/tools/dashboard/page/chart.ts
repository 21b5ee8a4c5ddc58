// Line charts of a run. Curves are labelled at their ends instead of in a legend; the pointer and the arrow keys show
// the values at any position.
import { maxBy, minBy } from '../../../base/lists.ts';
import {
  renderAxes,
  element,
  createPlot,
  textElement,
  type Point,
} from '../../../base/chart/frame.ts';
import { linearScale, logScale, type Scale } from '../../../base/chart/scale.ts';
import { h, setStyles } from '../../../base/page/dom.ts';
import { formatTimeSpan, formatNumber } from '../reading/format.ts';

/** A colour of the style sheet. */
export type Ink = 'accent' | 'warm' | 'soft' | 'pale' | `look${number}`;

/** The line style of the run at `index`. Colours and dashes repeat after six runs. */
export const runLineStyle = (index: number) => `look${index % 6}` as const;

export type Curve = {
  readonly name: string;
  readonly ink: Ink;
  readonly points: readonly Point[];
};

/** A labelled vertical line. */
export type Mark = { readonly x: number; readonly label: string };

export type Scales = {
  /** Unit of the horizontal axis. */
  readonly x: 'seconds' | 'pass' | 'clock';
  readonly y?: (value: number) => string;
  /** Logarithmic scale. */
  readonly log?: boolean;
  /** The vertical axis begins at 0. */
  readonly fromZero?: boolean;
  /** The horizontal axis begins at 0. */
  readonly xFromZero?: boolean;
  readonly marks?: readonly Mark[];
};

type Chart = {
  readonly element: HTMLElement;
  draw(curves: readonly Curve[], scales: Scales): void;
};

/** Character width and line height, in chart units. */
const [charWidth, line] = [6.6, 15];
/** Longest name at the end of a curve, in letters. */
const longestName = 16;

const wholeSteps = Array.from({ length: 10 }, (_, power) => power).flatMap((power) =>
  [1, 2, 5].map((step) => step * 10 ** power),
);
const secondSteps = [
  ...[0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600],
  ...[2, 3, 6, 12, 24, 48, 96, 168, 336].map((hours) => hours * 3600),
];

/** Formats ticks with as few digits as possible. */
function formatSeconds(seconds: number): string {
  if (seconds === 0) return '0';
  if (seconds < 60) return `${Number(seconds.toFixed(2))} s`;
  return formatTimeSpan(seconds).replace(/ 0 (s|min)$/, '');
}

/** Like `formatNumber`, without trailing zeros. */
const formatTick = (value: number) => {
  const text = formatNumber(value);
  return /^−?\d+\.\d+$/.test(text) ? text.replace(/\.?(?<!0)0+$/, '') : text;
};

const curveLabel = ({ name }: Curve) =>
  name.length > longestName ? `${name.slice(0, longestName - 1)}…` : name;

/** Minimum and maximum of coordinate x (0) or y (1) over all curves. */
function computeExtent(
  curves: readonly Curve[],
  axis: 0 | 1,
): readonly [least: number, most: number] {
  const all = curves.flatMap(({ points }) => points.map((point) => point[axis]));
  // A loop, not `Math.min(...all)`: a call takes at most some 100,000 arguments.
  let [min, max] = [Infinity, -Infinity];
  for (const value of all) [min, max] = [Math.min(min, value), Math.max(max, value)];
  return [min, max];
}

/** Builds both scales. `ticks`: the maximum number of tick labels on each axis. */
function buildScales(
  curves: readonly Curve[],
  { x, y: text = formatTick, log, fromZero, xFromZero }: Scales,
  ticks: { readonly x: number; readonly y: number },
): { readonly x: Scale; readonly y: Scale } {
  const [from, to] = computeExtent(curves, 0);
  const [low, high] = computeExtent(curves, 1);
  const isTime = x === 'seconds';
  return {
    x: linearScale({
      from: xFromZero ? 0 : from,
      to,
      ticks: ticks.x,
      steps: isTime ? secondSteps : wholeSteps,
      text: isTime ? formatSeconds : String,
    }),
    y: log
      ? logScale({ from: low / 1.15, to: high * 1.15, text })
      : linearScale({
          from: fromZero ? 0 : low,
          to: fromZero ? Math.max(1, high) : high,
          ticks: ticks.y,
          text,
        }),
  };
}

/** Labels at the ends of curves. If labels overlap, only the first is drawn; `warm` curves take precedence. */
function drawLabels(
  curves: readonly Curve[],
  toPosition: (point: Point) => Point,
): readonly string[] {
  const taken: { readonly x: number; readonly y: number; readonly width: number }[] = [];
  const warmFirst = [...curves].sort((a, b) => Number(b.ink === 'warm') - Number(a.ink === 'warm'));
  return warmFirst.flatMap((curve) => {
    const [x, y] = toPosition(curve.points.at(-1) ?? [0, 0]);
    const width = charWidth * curveLabel(curve).length;
    const covers = taken.some((other) => {
      return Math.abs(other.y - y) < line && x < other.x + other.width && other.x < x + width;
    });
    if (covers || curve.points.length === 0) return [];
    taken.push({ x, y, width });
    return [textElement({ class: `name ${curve.ink}`, x: x + 6, y: y + 4 }, curveLabel(curve))];
  });
}

/** A vertical line at `x`, in chart units, with its label on the side that has more room. */
function drawMark(
  { x, label }: Mark,
  index: number,
  box: Readonly<Record<'left' | 'right' | 'top' | 'bottom', number>>,
) {
  const isLeft = x > (box.left + box.right) / 2;
  const place = {
    x: x + (isLeft ? -5 : 5),
    // Neighbouring labels take turns on three lines.
    y: box.top + 12 + line * (index % 3),
    'text-anchor': isLeft ? 'end' : 'start',
  };
  const rule = element('line', { class: 'mark', x1: x, x2: x, y1: box.top, y2: box.bottom });
  return rule + textElement({ class: 'tick', ...place }, label);
}

/** The chart's markup, and a function from an x value to its horizontal position in chart units. */
function drawChart(
  curves: readonly Curve[],
  scales: Scales,
  { width, height }: { readonly width: number; readonly height: number },
) {
  const isNamed = curves.length > 1;
  const longest = maxBy(curves, (curve) => curveLabel(curve).length);
  // The names of the curves and of the vertical axis take some 90 pixels.
  const ticks = { x: Math.max(1, (width - 90) / 75), y: height / 40 };
  const { x, y } = buildScales(curves, scales, ticks);
  const left = 10 + charWidth * maxBy(y.ticks, ({ text }) => text.length, 0);
  const right = width - (isNamed ? 10 + charWidth * longest : 12);
  const box = { width, height, left, right, top: 10, bottom: height - 24 };
  const axes = { x: { scale: x }, y: { scale: y } };
  const plot = createPlot(axes, box);
  const lines = curves.map(({ ink, points }) =>
    points.length < 3 ? plot.dots(`dot ${ink}`, points, 3) : plot.path(`line ${ink}`, points),
  );
  const names = isNamed ? drawLabels(curves, plot.toPixel) : [];
  const marks = (scales.marks ?? []).map((mark, i) =>
    drawMark({ ...mark, x: plot.toX(Math.min(1, x.toFraction(mark.x))) }, i, box),
  );
  const frame = { viewBox: `0 0 ${width} ${height}`, class: 'chart', 'aria-hidden': 'true' };
  const markup = element('svg', frame, renderAxes(axes, box), ...lines, ...names, ...marks);
  return { markup, toX: (value: number) => plot.toX(x.toFraction(value)) };
}

/** The values of all curves at a position on the horizontal axis. */
function formatReadout(
  curves: readonly Curve[],
  { x: unit, y = formatNumber }: Scales,
  x: number,
): string {
  const texts = curves.slice(0, 6).flatMap(({ name, points }) => {
    const point = points.findLast((point) => point[0] <= x);
    return point ? [`${name} ${y(point[1])}`] : [];
  });
  return `${unit === 'seconds' ? formatTimeSpan(x) : `${unit} ${Math.round(x)}`}: ${texts.join(', ')}`;
}

export function createLineChart(label: string): Chart {
  const readout = h('p', { class: 'readout', 'aria-live': 'polite' });
  const [drawing, cursor] = [h('div'), h('i', { class: 'cursor', hidden: true })];
  const about = { class: 'plot', tabindex: 0, role: 'group', 'aria-label': label };
  const box = h('div', about, drawing, cursor);
  let current: readonly [readonly Curve[], Scales] | undefined;
  /** The x values that the cursor can stop at, and their positions in pixels. */
  let stops: readonly { readonly x: number; readonly left: number }[] = [];
  let read: number | undefined;

  const showReadout = (stop: number | undefined) => {
    read = stop;
    const cursorStop = stop === undefined ? undefined : stops[stop];
    cursor.hidden = cursorStop === undefined;
    readout.textContent = cursorStop && current ? formatReadout(...current, cursorStop.x) : '';
    if (cursorStop) setStyles(cursor, { left: `${cursorStop.left}px` });
  };

  const drawNow = () => {
    const { clientWidth: width, clientHeight: height } = box;
    // A hidden chart has no size yet: the observer calls again.
    if (current === undefined || width === 0) return;
    // The chart's text scales with the page's font size.
    const unit = parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
    const size = { width: width / unit, height: height / unit };
    const { markup, toX } = drawChart(...current, size);
    drawing.innerHTML = markup;
    const xs = new Set(current[0].flatMap(({ points }) => points.map(([x]) => x)));
    stops = [...xs].sort((a, b) => a - b).map((x) => ({ x, left: unit * toX(x) }));
    if (read !== undefined) showReadout(Math.min(read, stops.length - 1));
  };

  new ResizeObserver(drawNow).observe(box);
  box.addEventListener('pointermove', ({ clientX }) => {
    const at = clientX - box.getBoundingClientRect().left;
    const distances = stops.map(({ left }) => Math.abs(left - at));
    showReadout(distances.indexOf(minBy(distances)));
  });
  box.addEventListener('pointerleave', () => showReadout(undefined));
  box.addEventListener('keydown', (event) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    showReadout(Math.min(stops.length - 1, Math.max(0, (read ?? stops.length) + by)));
  });
  return {
    element: h('div', { class: 'live' }, box, readout),
    draw(curves, scales) {
      current = [curves, scales];
      drawNow();
    },
  };
}
