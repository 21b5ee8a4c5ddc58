// A chart of grouped bars: one bar per series in each group, with whiskers for the spread over seeds.
import { element, framed, plotOf, textAt } from '../../../base/chart/frame.ts';
import { linear } from '../../../base/chart/scale.ts';
import type { Chart, Look } from '../figure.ts';
import { spreadOf } from '../spread.ts';

type Bars = {
  /** Name of the chart in the exported data. */
  readonly id: string;
  readonly title: string;
  /** Axis labels. */
  readonly labels: readonly [x: string, y: string];
  readonly groups: readonly string[];
  readonly series: readonly {
    readonly name: string;
    readonly look: Look;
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
  const place = (group: number) => (group + 0.5) / groups.length;
  const every = Math.ceil(groups.length / 12);
  const ticks = groups.flatMap((text, i) => (i % every === 0 ? [{ place: place(i), text }] : []));
  const most = Math.max(...series.flatMap(({ values }) => values.flatMap((own) => own ?? [])));
  const axes = {
    x: { label: labels[0], scale: { from: 0, to: groups.length, place, ticks } },
    y: { label: labels[1], scale: linear({ from: 0, to: most }) },
  };
  const plot = plotOf(axes);
  const room = plot.across(1 / groups.length) - plot.across(0);
  const bars = series.flatMap((one) =>
    one.values.map((own, group) => {
      if (own === undefined) return '';
      // The group's width is divided among the bars that are present.
      const beside = series.filter(({ values }) => values[group] !== undefined);
      const width = (filled * room) / beside.length;
      const { low, middle, high } = spreadOf(own);
      const [centre, top] = plot.placeOf([group, middle]);
      const x = centre - (filled * room) / 2 + beside.indexOf(one) * width;
      const bar = { x, y: top, width: Math.max(1, width - 1), height: plot.up(0) - top };
      const [, y1] = plot.placeOf([group, low]);
      const [, y2] = plot.placeOf([group, high]);
      const end = x + width / 2 - 0.5;
      const whisker = element('line', { class: 'whisker', x1: end, x2: end, y1, y2 });
      return (
        element('rect', { class: `bar look${one.look}`, ...bar }) + (high > low ? whisker : '')
      );
    }),
  );
  const x = plot.across(0) + ((bound?.after ?? 0) + 1) * room;
  const line = { class: 'level', x1: x, x2: x, y1: plot.up(0), y2: plot.up(1) };
  const name = { class: 'note', x: x + 4, y: plot.up(1) + 10 };
  const limit = bound === undefined ? '' : element('line', line) + textAt(name, bound.name);
  return {
    svg: framed({ title, ...axes, says: labels.toReversed().join(', by ') }, bars.join('') + limit),
    keys: series.map(({ name: own, look }) => ({ name: own, look, mark: 'bar' })),
    data: series.flatMap(({ name: own, values }) =>
      values.flatMap((ys = [], group) =>
        ys.map((y, i) => ({ chart: id, series: own, seed: seeds[i]!, x: groups[group]!, y })),
      ),
    ),
  };
}
