// Which rows of the replicated tables hosts exchange in a round. Every host computes the same, so no row numbers are sent.
//
// A table's rows are ordered by descending use, and a frequency class is a range of that order. After each clock one of `period`
// slices of a class is due, and before a new pass or a barrier all of it. A round has the due rows of all its clocks (pace.ts):
//
//   update in clock u ──▶ due after clock u + period − 1 at the latest ──▶ applied before clock u + period + lag begins
import { limits } from '../../../base/limits.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { countDisjointTrees } from './merge-tree.ts';

/** The staleness bound of a class. */
export const computeBound = (period: number, lag: number): number => period + lag - 1;

export type FrequencyClass = Range & { readonly period: number };

export type ExchangedTable = {
  readonly id: number;
  /** Bytes of a changed row on the wire. */
  readonly recordBytes: number;
  readonly classes: readonly FrequencyClass[];
  /** The first this many positions have a history. No segment mixes them with others. */
  readonly historyRows: number;
};

export type RoundSchedule = {
  readonly tables: readonly ExchangedTable[];
  readonly passClocks: number;
  /** The clocks of the run, unless it ends early: that happens only after a pass. */
  readonly clocks: number;
  readonly hosts: number;
  /** See merge-tree.ts. */
  readonly isFlat?: boolean;
  /** A clock whose reads see all earlier clocks. */
  readonly barrier?: number;
};

/** `count` positions of a table's order, from `first` on. */
export type Segment = Readonly<Record<'table' | 'first' | 'count', number>>;

/** Rows that travel in one message, and that one host merges. */
export type Chunk = readonly Segment[];

/**
 * The clocks between two exchanges of a row: a power of two, unless `maxPeriod` is less. A row with n uses in a pass is
 * exchanged about √n / 2 times in it, because its steps shrink as 1 / √n.
 */
export function choosePeriod(uses: number, passClocks: number, maxPeriod = Infinity): number {
  const period = 2 ** Math.round(Math.log2((2 * passClocks) / Math.sqrt(uses)));
  return Math.max(1, Math.min(period, passClocks, maxPeriod));
}

type UseGroup = Readonly<Record<'rows' | 'uses', number>>;

/**
 * Adds the periods. A small table is exchanged more often, as long as that is cheap:
 * merging averages the hosts' steps, which loses some of their progress.
 */
export function assignPeriods(
  groups: readonly UseGroup[],
  {
    passClocks,
    maxPeriod,
    recordBytes,
  }: Readonly<Record<'passClocks' | 'maxPeriod' | 'recordBytes', number>>,
) {
  const speedUp = (factor: number) =>
    groups.map(({ rows, uses }) => ({
      rows,
      period: choosePeriod(uses * factor ** 2, passClocks, maxPeriod),
    }));
  const countBytes = (factor: number) =>
    recordBytes * sumBy(speedUp(factor), ({ rows, period }) => rows / period);
  let factor = 1;
  while (factor < 2 * passClocks && countBytes(2 * factor) <= limits.replicaCheapBytes) factor *= 2;
  return speedUp(factor);
}

/** Turns groups of rows, by descending use, into classes. */
export function groupClasses(
  groups: readonly { readonly rows: number; readonly period: number }[],
): readonly FrequencyClass[] {
  const classes: FrequencyClass[] = [];
  for (const { rows, period } of groups) {
    if (rows === 0) continue;
    const { last: end = 0, period: before } = classes.at(-1) ?? {};
    const first = before === period ? classes.pop()!.first : end;
    classes.push({ first, last: end + rows, period });
  }
  return classes;
}

function listDueRows({ classes }: ExchangedTable, schedule: RoundSchedule, span: Range): Range[] {
  const { passClocks, clocks, barrier } = schedule;
  if (span.last % passClocks === 0 || span.last === clocks || span.last === barrier)
    return [{ first: 0, last: classes.at(-1)!.last }];
  return classes
    .filter(({ period }) => period < passClocks)
    .flatMap(({ first, last, period }) => {
      if (span.last - span.first >= period) return [{ first, last }];
      const [from, to] = [span.first, span.last].map((clock) => (clock % passClocks) % period);
      const locate = (slice = 0) => first + splitRange(last - first, period, slice).first;
      if (from! < to!) return [{ first: locate(from), last: locate(to) }];
      return [
        { first, last: locate(to) },
        { first: locate(from), last },
      ];
    });
}

/** Every host sums an equal share of a round, unless its messages would then be too short to be worth their cost. */
function countChunks(bytes: number, { hosts, isFlat = false }: RoundSchedule): number {
  const trees = countDisjointTrees(hosts, isFlat);
  const [min, max] = [
    limits.replicaChunkBytesMin / (isFlat ? trees : 1),
    limits.replicaChunkBytesMax,
  ];
  return bytes < trees * min ? Math.ceil(bytes / min) : trees * Math.ceil(bytes / trees / max);
}

/** The positions whose history matters: those that are due in every round, or whose pools are small (`replica_merge`). */
export function countHistoryRows(classes: readonly FrequencyClass[]): number {
  const [{ last, period }] = classes as [FrequencyClass];
  return Math.min(classes.at(-1)!.last, Math.max(1024, period === 1 ? last : 0));
}

/** The chunks of the round that covers `span`. There is at least one, so that even an empty round waits for all hosts. */
export function planRound(schedule: RoundSchedule, span: Range): readonly Chunk[] {
  const { tables } = schedule;
  const due = tables.map((table) => ({ table, ranges: listDueRows(table, schedule, span) }));
  const bytes = sumBy(
    due,
    ({ table, ranges }) => table.recordBytes * sumBy(ranges, ({ first, last }) => last - first),
  );
  const chunks = upTo(Math.max(1, countChunks(bytes, schedule))).map((): Segment[] => []);
  const chunkBytes = Math.ceil(bytes / chunks.length);
  let offset = 0;
  for (const { table, ranges } of due)
    for (const range of ranges)
      for (let { first } = range; first < range.last;) {
        const { id, recordBytes, historyRows } = table;
        const last = first < historyRows ? Math.min(historyRows, range.last) : range.last;
        // A row belongs to the chunk that has its first byte.
        const room = Math.ceil((chunkBytes - (offset % chunkBytes)) / recordBytes);
        const count = Math.min(last - first, room);
        chunks[Math.floor(offset / chunkBytes)]!.push({ table: id, first, count });
        first += count;
        offset += count * recordBytes;
      }
  return chunks;
}
