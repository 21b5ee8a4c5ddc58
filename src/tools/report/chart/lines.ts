// A chart of curves over time, clocks or updates: the median of several seeds as a line, and a band around them all.
import { lastItem } from '../../../base/assert.ts';
import {
  element,
  renderChart,
  createPlot,
  textElement,
  type Axis,
} from '../../../base/chart/frame.ts';
import type { Point as Position } from '../../../base/chart/frame.ts';
import type { Chart, SeriesStyle } from '../figure.ts';
import { combineCurves, type Point } from '../median-range.ts';

export type Series = {
  readonly name: string;
  readonly style: SeriesStyle;
  /** The curve of each seed. */
  readonly runs: readonly { readonly seed?: number; readonly points: readonly Point[] }[];
  /** If true, the curve is cut off where it leaves the chart, and ends in a cross. */
  readonly diverged?: boolean;
  /** Set for a reference curve, which is left out of the exported data. */
  readonly isGuide?: true;
};

/** A horizontal reference line, with its label above or below it. */
type Level = {
  readonly at: number;
  readonly name: string;
  readonly side: 'above' | 'below';
};

type Lines = {
  /** Name of the chart in the exported data. */
  readonly id: string;
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly series: readonly Series[];
  readonly level?: Level;
};

export function lineChart({ id, series, level, ...axes }: Lines): Chart {
  const { x, y } = axes;
  const plot = createPlot(axes);
  const curves = series.map(({ runs, style, diverged = false }) => {
    const isLogarithmic = y.scale.isLogarithmic === true;
    const points = combineCurves(
      runs.map((run) => run.points),
      isLogarithmic,
    );
    const upper = points.map((point): Position => [point.x, point.high]);
    const lower = points.map((point): Position => [point.x, point.low]);
    const left = points.findIndex(({ middle }) => middle >= y.scale.to) + 1;
    const visible = points.slice(0, diverged && left > 0 ? left : undefined);
    const middles = visible.map((point): Position => [point.x, point.middle]);
    const cross = diverged ? drawCross(plot.toPixel(lastItem(middles)), style) : '';
    return {
      band: plot.path(`band look${style}`, [...upper, ...lower.reverse()], true),
      line: plot.path(`line look${style}`, middles) + cross,
    };
  });
  const bands = curves.map(({ band }) => band);
  const lines = curves.map(({ line }) => line);
  const description = `${y.label}, by ${x.label}`;
  return {
    svg: renderChart(
      { ...axes, description },
      [...bands, levelLine(axes, level), ...lines].join(''),
    ),
    keys: series.map(({ name, style }) => ({ name, look: style, mark: 'line' })),
    data: series
      .filter(({ isGuide }) => isGuide === undefined)
      .flatMap(({ name, runs }) =>
        runs.flatMap(({ points, ...seed }) =>
          points.map((point) => ({ chart: id, series: name, ...seed, ...point })),
        ),
      ),
  };
}

function drawCross([x, y]: Position, look: SeriesStyle): string {
  const d = `M${x - 5} ${y - 5}L${x + 5} ${y + 5}M${x - 5} ${y + 5}L${x + 5} ${y - 5}`;
  return element('path', { class: `cross look${look}`, d });
}

function levelLine(axes: Pick<Lines, 'x' | 'y'>, level?: Level): string {
  if (level === undefined) return '';
  const plot = createPlot(axes);
  const [from, to] = [axes.x.scale.from, axes.x.scale.to].map((x): Position => [x, level.at]) as [
    Position,
    Position,
  ];
  const [[start, y], [end]] = [plot.toPixel(from), plot.toPixel(to)];
  // Curves fall from left to right, so the label fits above the line's right end or below its left end.
  const position =
    level.side === 'above'
      ? { x: end, y: y - 5, 'text-anchor': 'end' }
      : { x: start + 4, y: y + 12 };
  return plot.line('level', from, to) + textElement({ class: 'note', ...position }, level.name);
}
