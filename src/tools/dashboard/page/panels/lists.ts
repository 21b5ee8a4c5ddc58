// Panels with bars: staleness of reads, traffic between hosts, busy rows, and kernels of a profiled run.
import { maxBy, minBy } from '../../../../base/lists.ts';
import type { Run } from '../../reading/run.ts';
import {
  formatByteSize,
  formatTimeSpan,
  formatPercent,
  formatInteger,
} from '../../reading/format.ts';
import { h } from '../../../../base/page/dom.ts';
import { barList, updateChildren, createPanel, type Bar, type Panel } from '../panel.ts';

type Lists = {
  readonly lists: readonly {
    readonly head?: string;
    readonly bars: readonly Bar[];
    /** Value of a full bar. Default: the largest value. */
    readonly whole?: number;
  }[];
  readonly note: string;
};

/** `getLists` returns undefined if there is nothing to show. */
function listsPanel(title: string, getLists: (run: Run) => Lists | undefined): Panel {
  const body = h('div');
  return createPanel({ title }, body, (run) => {
    const content = getLists(run);
    const parts = content?.lists.flatMap(({ head, bars, whole: full }) => [
      ...(head === undefined ? [] : [h('h3', {}, head)]),
      barList(bars, full),
    ]);
    updateChildren(body, ...(parts ?? []));
    return content?.note;
  });
}

type Sums = readonly (readonly [name: string, sum: number])[];

/** Sums by name, the largest first. */
function sumByName(values: Sums): Sums {
  const sums = new Map<string, number>();
  for (const [name, value] of values) sums.set(name, (sums.get(name) ?? 0) + value);
  return [...sums].sort(([, a], [, b]) => b - a);
}

/** Maximum number of bars; the last one includes all larger lags. */
const maxLagBars = 11;

/** Staleness of the workers' reads, compared with the bound of the run. */
export const stalenessPanel = () =>
  listsPanel('Staleness of reads', ({ hosts, end }) => {
    const statuses = hosts.flatMap(({ status }) => status ?? []);
    const reported = statuses.map(({ staleness }) => staleness);
    const hasReads = reported.some((reads) => reads.some((count) => count > 0));
    const histograms = hasReads ? reported : [end?.done?.stalenessHistogram ?? []];
    const bound = statuses[0]?.stalenessBound ?? undefined;
    const longest = maxBy(histograms, ({ length }) => length, 0);
    // With a small bound, show every lag that it allows, even if no read had that lag.
    const allowed = bound !== undefined && bound < maxLagBars ? bound + 1 : 0;
    const count = Math.max(longest, allowed);
    const reads = Array.from({ length: Math.min(count, maxLagBars) }, () => 0);
    for (const histogram of histograms)
      histogram.forEach((readCount, lag) => (reads[Math.min(lag, maxLagBars - 1)]! += readCount));
    const total = reads.reduce((sum, readCount) => sum + readCount, 0);
    if (total === 0) return undefined;
    const bars = reads.map((readCount, lag): Bar => {
      const name = `${lag}${lag === maxLagBars - 1 && longest > maxLagBars ? ' or more' : ''}`;
      const text = readCount > 0 ? formatPercent(readCount / total) : 'none';
      return { name, value: readCount, text, warm: bound !== undefined && lag > bound };
    });
    const rule = bound === undefined ? 'staleness is unbounded' : `the staleness bound is ${bound}`;
    return {
      lists: [{ bars, whole: total }],
      note: `Age of the parameters when read, in clocks; ${rule}.`,
    };
  });

const trafficShown = 6;

/** Bytes between hosts, by link and by table. */
export const trafficPanel = () =>
  listsPanel('Network traffic', ({ hosts, at }) => {
    const statuses = hosts.flatMap(({ status }) => status ?? []);
    const links = statuses.flatMap(({ rank, links: hostLinks }) =>
      hostLinks.map((link) => [`host ${rank} → ${link.rank}`, link.bytesSent] as const),
    );
    const tables = statuses.flatMap(({ tables: hostTables }) =>
      // Internal tables, whose names begin with #, hold the sums of programs.
      hostTables.map(
        ({ name, bytesSent }) => [name.startsWith('#') ? 'sums' : name, bytesSent] as const,
      ),
    );
    const sentBy = (values: Sums) => sumByName(values).filter(([, sum]) => sum > 0);
    const [byLink, byTable] = [sentBy(links), sentBy(tables)];
    const total = byLink.reduce((sum, [, value]) => sum + value, 0);
    if (total === 0) return undefined;
    const toBars = (sums: Sums) =>
      sums
        .slice(0, trafficShown)
        .map(([name, value]) => ({ name, value, text: formatByteSize(value) }));
    const isTruncated = byLink.length > trafficShown;
    const more = isTruncated ? ` The ${trafficShown} busiest of ${byLink.length} links.` : '';
    return {
      lists: [
        { head: 'by link', bars: toBars(byLink) },
        ...(byTable.length > 0 ? [{ head: 'by table', bars: toBars(byTable) }] : []),
      ],
      note: `${formatByteSize(total)} sent so far, ${formatByteSize(total / at)}/s.${more}`,
    };
  });

const [maxTables, maxRows] = [3, 5];

/** True if the busiest row has far more updates than the least busy of the listed rows. */
const hasHotRow = (updates: readonly number[]) =>
  updates.length > 0 && maxBy(updates) >= 1.5 * minBy(updates);

/** Rows of tables with the most updates. */
export const rowsPanel = () =>
  listsPanel('Most updated rows', ({ hosts }) => {
    const all = hosts.flatMap(({ status }) => status?.tables ?? []);
    const lists = [...new Set(all.map(({ name }) => name))].flatMap((name) => {
      const shards = all.filter((table) => table.name === name);
      const [{ rows }] = shards as [(typeof shards)[0]];
      const hot = shards.flatMap((table) => table.hot);
      const sums = sumByName(hot.map(({ row, updates }) => [`row ${row}`, updates] as const));
      // Skip small tables, where every row has many updates, and internal tables, whose names begin with #.
      const isRelevant = rows > maxRows && !name.startsWith('#');
      if (!isRelevant || !hasHotRow(sums.map(([, updates]) => updates))) return [];
      const bars = sums.slice(0, maxRows).map(([row, updates]) => {
        return { name: row, value: updates, text: formatInteger(updates) };
      });
      return [{ head: `${name}, ${formatInteger(rows)} rows`, bars }];
    });
    if (lists.length === 0) return undefined;
    const note = 'Update counts from a sample of clocks.';
    return { lists: lists.slice(0, maxTables), note };
  });

const kernelsShown = 8;

/** Time by kernel in a profiled run. */
export const kernelsPanel = () =>
  listsPanel('Kernels', ({ hosts }) => {
    const all = hosts.flatMap(({ status }) => status?.kernels ?? []);
    const sums = sumByName(all.map(({ name, ms }) => [name, ms] as const));
    if (sums.length === 0) return undefined;
    const total = sums.reduce((sum, [, ms]) => sum + ms, 0);
    const bars = sums.slice(0, kernelsShown).map(([name, ms]) => {
      return {
        name,
        value: ms,
        text: `${formatPercent(ms / total)}, ${formatTimeSpan(ms / 1000)}`,
      };
    });
    const rest = sums.length - bars.length;
    const more = rest > 0 ? ` ${rest} smaller kernels are not shown.` : '';
    return {
      lists: [{ bars, whole: total }],
      note: `Share of total kernel time.${more}`,
    };
  });
