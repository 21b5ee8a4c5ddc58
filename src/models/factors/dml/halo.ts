// The halo of a host: the rows of other hosts that are paired with its own. All hosts know all pairs, so each can list
// what it sends and receives. An all-to-all then brings the halo's projections in each pass.
import { sumBy } from '../../../base/lists.ts';
import type { AllToAll } from '../../../engine/collectives/operations.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { Context } from '../../../engine/program/program.ts';
import { layOutMessages } from '../../core/parallel/stages.ts';

type Memory = Pick<Context<unknown>, 'arena' | 'kernels'>;

type HaloPlan = {
  readonly rank: number;
  /** Host h has the rows [bounds[h], bounds[h + 1]). */
  readonly bounds: readonly number[];
  /** Lists of pairs of rows. */
  readonly pairs: readonly Int32Array[];
  /** The address of a table that has `rowBytes` for each row of all hosts. */
  readonly table: number;
  readonly rowBytes: number;
};

/** By host: this host's rows that it needs, and its rows that this host needs. */
function findCrossingRows({ rank, bounds, pairs }: HaloPlan) {
  const createSets = () => bounds.slice(1).map(() => new Set<number>());
  const [sent, received] = [createSets(), createSets()];
  const isOwn = (row: number) => row >= bounds[rank]! && row < bounds[rank + 1]!;
  for (const list of pairs) {
    for (let i = 0; i < list.length; i++) {
      const [row, partner] = [list[i]!, list[i ^ 1]!];
      if (!isOwn(row) || isOwn(partner)) continue;
      const host = bounds.findLastIndex((first) => first <= partner);
      sent[host]!.add(row);
      received[host]!.add(partner);
    }
  }
  return { sent, received };
}

/** Allocates a message for each host, with its rows in ascending order. */
function allocateMessages({ arena }: Memory, sets: readonly Set<number>[], rowBytes: number) {
  const count = sumBy(sets, ({ size }) => size);
  const rows = Int32Array.from(sets.flatMap((set) => [...set].sort((a, b) => a - b)));
  const at = arena.allocate(count * rowBytes);
  const ranges = layOutMessages(
    at,
    sets.map(({ size }) => size * rowBytes),
  );
  return { count, rows: allocateIntegers(arena, rows), at, ranges };
}

export function createHalo(memory: Memory, plan: HaloPlan) {
  const { kernels } = memory;
  const { table, rowBytes } = plan;
  const { sent, received } = findCrossingRows(plan);
  const outbox = allocateMessages(memory, sent, rowBytes);
  const inbox = allocateMessages(memory, received, rowBytes);
  return {
    /** Copies the rows that other hosts need into their messages. */
    pack(): AllToAll {
      kernels.rows_gather(outbox.count, rowBytes, outbox.rows, table, outbox.at);
      return { sends: outbox.ranges, receives: inbox.ranges };
    },
    /** Copies the rows that have arrived into the table. */
    unpack: () => kernels.rows_scatter(inbox.count, rowBytes, inbox.rows, table, inbox.at),
  };
}
