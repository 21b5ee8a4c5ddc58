// A topic over time: a bar chart by period, and a sparkline.
import { maxBy } from '../../../../base/lists.ts';
import { renderAxes, element, createPlot } from '../../../../base/chart/frame.ts';
import { linearScale } from '../../../../base/chart/scale.ts';
import { h } from '../../../../base/page/dom.ts';
import { escapeHtml } from '../../../../base/page/escape-html.ts';
import { formatPeriodStart } from '../dates.ts';
import { formatPercent, formatPeriod } from './queries.ts';
import { svg } from './svg.ts';
import type { PageData, PageTopic } from './types.ts';

/** Chart width in SVG units. It is smaller on narrow screens, so that the text stays readable. */
const widths = { wide: 640, narrow: 340 };
const narrowScreen = '(max-width: 40rem)';

const shareScale = 100_000;

export function findPeakPeriod({ time }: PageTopic): number {
  return time.reduce((best, value, p) => (value > time[best]! ? p : best), 0);
}

/** The time axis, with labels spaced so that they do not overlap. */
function createTimeAxis({ periods: { first, years, documents } }: PageData, width: number) {
  const count = documents.length;
  const toFraction = (p: number) => (p + 0.5) / count;
  const every = Math.max(1, Math.ceil((count * 75) / width));
  const ticks = documents.flatMap((_, p) => {
    return p % every === 0
      ? [{ position: toFraction(p), text: formatPeriodStart(first + p * years, years) }]
      : [];
  });
  return { from: 0, to: count, toFraction, ticks };
}

const formatTick = (share: number) => `${Number((100 * share).toPrecision(2))}%`;

/** Bars of the share in each period; periods without documents are empty. */
export function timeChart(data: PageData, topic: PageTopic): HTMLElement {
  const width = matchMedia(narrowScreen).matches ? widths.narrow : widths.wide;
  const box = { width, height: 180, left: 44, right: width, top: 8, bottom: 158 };
  const peak = findPeakPeriod(topic);
  const shares = topic.time.map((value) => value / shareScale);
  const axes = {
    x: { scale: createTimeAxis(data, width) },
    y: { scale: linearScale({ from: 0, to: shares[peak]!, ticks: 3, text: formatTick }) },
  };
  const plot = createPlot(axes, box);
  const slot = plot.toX(1 / shares.length) - plot.toX(0);
  const gap = slot > 6 ? Math.min(4, slot * 0.2) : 0;
  const bars = shares.map((share, p) => {
    const [middle, y] = plot.toPixel([p, share]);
    const size = { width: Math.max(0.5, slot - gap), height: plot.toY(0) - y };
    const count = data.periods.documents[p]!;
    const documentsText = `${count} ${count === 1 ? 'document' : 'documents'}`;
    const title = escapeHtml(
      `${formatPeriod(data, p)}: ${formatPercent(share)} of ${documentsText}`,
    );
    const bar = {
      class: p === peak ? 'bar peak' : 'bar',
      x: middle - (slot - gap) / 2,
      y,
      ...size,
    };
    return element('rect', bar, element('title', {}, title));
  });
  const caption = `Peak in ${formatPeriod(data, peak)}: ${formatPercent(shares[peak]!)}`;
  const attributes = { class: 'chart', viewBox: `0 0 ${width} ${box.height}`, role: 'img' };
  const drawing = h('div');
  drawing.innerHTML = element(
    'svg',
    { ...attributes, 'aria-label': caption },
    renderAxes(axes, box),
    ...bars,
  );
  return h('figure', {}, drawing, h('figcaption', {}, `${caption} of an average document.`));
}

/** The shares over time as a sparkline, without an axis. */
export function sparkline(topic: PageTopic): SVGElement {
  const max = Math.max(1, maxBy(topic.time));
  const step = 60 / Math.max(1, topic.time.length - 1);
  const points = topic.time.map((value, p) => {
    return `${(p * step).toFixed(1)},${(17 - (15 * value) / max).toFixed(1)}`;
  });
  const line = svg('polyline', { points: points.join(' ') });
  return svg('svg', { class: 'spark', viewBox: '0 0 60 18', 'aria-hidden': 'true' }, line);
}
