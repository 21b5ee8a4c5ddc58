// A chart of grouped bars: one bar per series in each group, with whiskers for the spread over seeds.
import { maxBy } from '../../../base/lists.ts';
import { element, renderChart, createPlot, textElement } from '../../../base/chart/frame.ts';
import { linearScale } from '../../../base/chart/scale.ts';
import type { Chart, SeriesStyle } from '../figure.ts';
import { medianRange } from '../median-range.ts';

type Bars = {
  /** Name of the chart in the exported data. */
  readonly id: string;
  readonly title: string;
  /** Axis labels. */
  readonly labels: readonly [x: string, y: string];
  readonly groups: readonly string[];
  readonly series: readonly {
    readonly name: string;
    readonly style: SeriesStyle;
    /** For each group the values of the seeds; undefined for a missing bar. */
    readonly values: readonly (readonly number[] | undefined)[];
  }[];
  readonly seeds: readonly number[];
  /** A vertical line after a group. */
  readonly bound?: { readonly after: number; readonly name: string };
};

/** Share of a group's width that its bars fill. */
const filled = 0.8;

export function barChart(options: Bars): Chart {
  const { id, title, labels, groups, series, seeds, bound } = options;
  const toFraction = (group: number) => (group + 0.5) / groups.length;
  const every = Math.ceil(groups.length / 12);
  const ticks = groups.flatMap((text, i) =>
    i % every === 0 ? [{ position: toFraction(i), text }] : [],
  );
  const max = maxBy(
    series.flatMap(({ values }) => values.flatMap((seedValues) => seedValues ?? [])),
  );
  const axes = {
    x: { label: labels[0], scale: { from: 0, to: groups.length, toFraction, ticks } },
    y: { label: labels[1], scale: linearScale({ from: 0, to: max }) },
  };
  const plot = createPlot(axes);
  const groupWidth = plot.toX(1 / groups.length) - plot.toX(0);
  const bars = series.flatMap((one) =>
    one.values.map((seedValues, group) => {
      if (seedValues === undefined) return '';
      // The group's width is divided among the bars that are present.
      const present = series.filter(({ values }) => values[group] !== undefined);
      const width = (filled * groupWidth) / present.length;
      const { low, middle, high } = medianRange(seedValues);
      const [centre, top] = plot.toPixel([group, middle]);
      const x = centre - (filled * groupWidth) / 2 + present.indexOf(one) * width;
      const bar = { x, y: top, width: Math.max(1, width - 1), height: plot.toY(0) - top };
      const [, y1] = plot.toPixel([group, low]);
      const [, y2] = plot.toPixel([group, high]);
      const end = x + width / 2 - 0.5;
      const whisker = element('line', { class: 'whisker', x1: end, x2: end, y1, y2 });
      return (
        element('rect', { class: `bar look${one.style}`, ...bar }) + (high > low ? whisker : '')
      );
    }),
  );
  const x = plot.toX(0) + ((bound?.after ?? 0) + 1) * groupWidth;
  const line = { class: 'level', x1: x, x2: x, y1: plot.toY(0), y2: plot.toY(1) };
  const name = { class: 'note', x: x + 4, y: plot.toY(1) + 10 };
  const limit = bound === undefined ? '' : element('line', line) + textElement(name, bound.name);
  return {
    svg: renderChart(
      { title, ...axes, description: labels.toReversed().join(', by ') },
      bars.join('') + limit,
    ),
    keys: series.map(({ name: seriesName, style }) => ({
      name: seriesName,
      look: style,
      mark: 'bar',
    })),
    data: series.flatMap(({ name: seriesName, values }) =>
      values.flatMap((ys = [], group) =>
        ys.map((y, i) => ({
          chart: id,
          series: seriesName,
          seed: seeds[i]!,
          x: groups[group]!,
          y,
        })),
      ),
    ),
  };
}
