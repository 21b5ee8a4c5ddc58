// Which rows of the replicated tables hosts exchange after each clock. Every host computes the same, so no row numbers are sent.
//
// A table's rows are ordered by descending use, and a frequency class is a range of that order. After each clock one of `period`
// slices of a class is due, and after the last clock of a pass all of it. The clock's round may take as long as the next clock:
//
//   update in clock u ──▶ round u + period − 1 at the latest ──▶ applied before clock u + period + 1 begins
//
// So a class's period is its staleness bound.
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';

/** The clocks that a worker may begin while a round is under way. */
export const roundLag = 1;

export type FrequencyClass = Range & { readonly period: number };

export type ExchangedTable = {
  readonly id: number;
  /** Bytes of a changed row on the wire. */
  readonly recordBytes: number;
  readonly classes: readonly FrequencyClass[];
};

export type RoundSchedule = {
  readonly tables: readonly ExchangedTable[];
  readonly passClocks: number;
  /** The clocks of the run, unless it ends early: that happens only after a pass. */
  readonly clocks: number;
  readonly hosts: number;
};

/** `count` positions of a table's order, from `first` on. */
export type Segment = Readonly<Record<'table' | 'first' | 'count', number>>;

/** Rows that one host merges, from one message of every host. */
export type Chunk = readonly Segment[];

/**
 * The clocks between two exchanges of a row: a power of two, unless `maxPeriod` is less. A row with n uses in a pass is
 * exchanged about √n / 2 times in it, because its steps shrink as 1 / √n.
 */
export function choosePeriod(uses: number, passClocks: number, maxPeriod = Infinity): number {
  const period = 2 ** Math.round(Math.log2((2 * passClocks) / Math.sqrt(uses)));
  return Math.max(1, Math.min(period, passClocks, maxPeriod));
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

function listDueRows({ classes }: ExchangedTable, schedule: RoundSchedule, round: number) {
  const { passClocks, clocks } = schedule;
  const step = round % passClocks;
  if (step === passClocks - 1 || round === clocks - 1)
    return [{ first: 0, last: classes.at(-1)!.last }];
  return classes
    .filter(({ period }) => period < passClocks)
    .map(({ first, last, period }) => {
      const slice = splitRange(last - first, period, step % period);
      return { first: first + slice.first, last: first + slice.last };
    });
}

/** Every host merges an equal share of a round, unless its messages would then be too short to be worth their cost. */
function countChunks(bytes: number, hosts: number): number {
  const { replicaChunkBytesMin: min, replicaChunkBytesMax: max } = limits;
  return bytes < hosts * min ? Math.ceil(bytes / min) : hosts * Math.ceil(bytes / hosts / max);
}

/** The chunks of the round after clock `round`. There is at least one, so that even an empty round waits for all hosts. */
export function planRound(schedule: RoundSchedule, round: number): readonly Chunk[] {
  const due = schedule.tables.flatMap((table) =>
    listDueRows(table, schedule, round).map((range) => ({ ...range, ...table })),
  );
  const total = sumBy(due, ({ first, last, recordBytes }) => (last - first) * recordBytes);
  const chunkBytes = total / Math.max(1, countChunks(total, schedule.hosts));
  const chunks: Segment[][] = [[]];
  let bytes = 0;
  for (const { id, first, last, recordBytes } of due) {
    for (let position = first; position < last;) {
      if (bytes >= chunks.length * chunkBytes) chunks.push([]);
      const room = Math.ceil((chunks.length * chunkBytes - bytes) / recordBytes);
      const count = Math.min(last - position, Math.max(1, room));
      chunks.at(-1)!.push({ table: id, first: position, count });
      position += count;
      bytes += count * recordBytes;
    }
  }
  return chunks;
}

/** The host that merges a chunk. Short rounds rotate over the hosts. */
export const findChunkOwner = (round: number, chunk: number, hosts: number): number =>
  (round + chunk) % hosts;
