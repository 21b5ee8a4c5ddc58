// A heat map for a value that depends only on the ratio y : x. Both axes have the same logarithmic scale, so each ratio
// is a diagonal band. Single points can be marked.
import {
  element,
  renderChart,
  createPlot,
  textElement,
  type Panel,
} from '../../../base/chart/frame.ts';
import type { SeriesStyle } from '../figure.ts';

export type Band = {
  /** The ratio y : x in the middle of the band. */
  readonly ratio: number;
  readonly text: string;
  readonly look: SeriesStyle;
  /** Strength of the band's colour, from 0 to 1. */
  readonly strength: number;
};

export type Mark = { readonly x: number; readonly y: number; readonly text: string };

/** Labels are shifted by this much along their bands, to keep the middle free for marks. */
const labelShift = 0.17;

type UnitPoint = readonly [u: number, v: number];

/** Corners of the part of the unit square where v − u is between `low` and `high`. */
function bandCorners(low: number, high: number): readonly UnitPoint[] {
  const start = (by: number): UnitPoint => [Math.max(0, -by), Math.max(0, by)];
  const end = (by: number): UnitPoint => [Math.min(1, 1 - by), Math.min(1, 1 + by)];
  const isMiddle = low < 0 && high > 0;
  return [
    start(low),
    end(low),
    ...(isMiddle ? [[1, 1] as const] : []),
    end(high),
    start(high),
    ...(isMiddle ? [[0, 0] as const] : []),
  ];
}

/** Draws `bands`, sorted by ratio. Neighbours meet halfway between their ratios; the outer bands fill the corners. */
export function planeChart(panel: Panel, bands: readonly Band[], marks: readonly Mark[]): string {
  const { toX, toY, toPixel } = createPlot(panel);
  const { from, to } = panel.x.scale;
  const toOffset = (ratio: number) => Math.log10(ratio) / Math.log10(to / from);
  const offsets = bands.map(({ ratio }) => toOffset(ratio));
  const between = (i: number) => (offsets[i - 1]! + offsets[i]!) / 2;
  const point = ([u, v]: UnitPoint) => `${toX(u).toFixed(1)} ${toY(v).toFixed(1)}`;
  const areas = bands.map(({ look, strength }, i) => {
    const low = i === 0 ? -1 : between(i);
    const high = i === bands.length - 1 ? 1 : between(i + 1);
    const d = `M${bandCorners(low, high).map(point).join('L')}Z`;
    return element('path', { class: `area look${look}`, 'fill-opacity': strength, d });
  });
  const texts = bands.map(({ text }, i) => {
    const x = toX((1 - offsets[i]!) / 2 + labelShift);
    const y = toY((1 + offsets[i]!) / 2 + labelShift) + 4;
    return textElement({ class: 'value', x, y, 'text-anchor': 'middle' }, text);
  });
  const dots = marks.map(({ x, y, text }) => {
    const [cx, cy] = toPixel([x, y]);
    const label = textElement({ class: 'value', x: cx + 8, y: cy + 4 }, text);
    return element('circle', { class: 'mark', cx, cy, r: 4.5 }) + label;
  });
  return renderChart(panel, [...areas, ...texts, ...dots].join(''));
}
