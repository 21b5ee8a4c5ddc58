// A topic over time: a bar chart by period, and a sparkline.
import { axesOf, element, plotOf } from '../../../../base/chart/frame.ts';
import { linear } from '../../../../base/chart/scale.ts';
import { h } from '../../../../base/page/dom.ts';
import { escaped } from '../../../../base/page/escaped.ts';
import { yearText } from '../when.ts';
import { percent, periodName } from './reading.ts';
import { svg } from './svg.ts';
import type { PageData, PageTopic } from './types.ts';

/** Chart width in SVG units. It is smaller on narrow screens, so that the text stays readable. */
const widths = { wide: 640, narrow: 340 };
const narrowScreen = '(max-width: 40rem)';

const unit = 100_000;

/** Period with the largest share. */
export function peakOf({ time }: PageTopic): number {
  return time.reduce((best, value, p) => (value > time[best]! ? p : best), 0);
}

/** The time axis, with labels spaced so that they do not overlap. */
function yearsOf({ periods: { first, years, documents } }: PageData, width: number) {
  const count = documents.length;
  const place = (p: number) => (p + 0.5) / count;
  const every = Math.max(1, Math.ceil((count * 75) / width));
  const ticks = documents.flatMap((_, p) => {
    return p % every === 0 ? [{ place: place(p), text: yearText(first + p * years, years) }] : [];
  });
  return { from: 0, to: count, place, ticks };
}

const tickText = (share: number) => `${Number((100 * share).toPrecision(2))} %`;

/** Bars of the share in each period; periods without documents are empty. */
export function timeChart(data: PageData, topic: PageTopic): HTMLElement {
  const width = matchMedia(narrowScreen).matches ? widths.narrow : widths.wide;
  const box = { width, height: 180, left: 44, right: width, top: 8, bottom: 158 };
  const peak = peakOf(topic);
  const shares = topic.time.map((value) => value / unit);
  const axes = {
    x: { scale: yearsOf(data, width) },
    y: { scale: linear({ from: 0, to: shares[peak]!, ticks: 3, text: tickText }) },
  };
  const plot = plotOf(axes, box);
  const slot = plot.across(1 / shares.length) - plot.across(0);
  const gap = slot > 6 ? Math.min(4, slot * 0.2) : 0;
  const bars = shares.map((share, p) => {
    const [middle, y] = plot.placeOf([p, share]);
    const size = { width: Math.max(0.5, slot - gap), height: plot.up(0) - y };
    const count = data.periods.documents[p]!;
    const of = `${count} ${count === 1 ? 'document' : 'documents'}`;
    const title = escaped(`${periodName(data, p)}: ${percent(share)} of ${of}`);
    const bar = {
      class: p === peak ? 'bar peak' : 'bar',
      x: middle - (slot - gap) / 2,
      y,
      ...size,
    };
    return element('rect', bar, element('title', {}, title));
  });
  const words = `Largest in ${periodName(data, peak)}: ${percent(shares[peak]!)}`;
  const about = { class: 'chart', viewBox: `0 0 ${width} ${box.height}`, role: 'img' };
  const drawing = h('div');
  drawing.innerHTML = element('svg', { ...about, 'aria-label': words }, axesOf(axes, box), ...bars);
  return h('figure', {}, drawing, h('figcaption', {}, `${words} of an average document.`));
}

/** The shares over time as a sparkline, without an axis. */
export function sparkline(topic: PageTopic): SVGElement {
  const most = Math.max(1, ...topic.time);
  const step = 60 / Math.max(1, topic.time.length - 1);
  const points = topic.time.map((value, p) => {
    return `${(p * step).toFixed(1)},${(17 - (15 * value) / most).toFixed(1)}`;
  });
  const line = svg('polyline', { points: points.join(' ') });
  return svg('svg', { class: 'spark', viewBox: '0 0 60 18', 'aria-hidden': 'true' }, line);
}
