// Counts the uses of rows in a table with SGD at rate 1, a column for each partition, and checks every value that it reads.
import { createPrng } from '../../src/base/prng.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
} from '../../src/engine/program/program.ts';

export type EmbeddingOptions = {
  readonly clocks: number;
  readonly staleness: number;
  readonly rows: number;
  /** Rows of a push; if it equals `rows`, all of them. */
  readonly batch: number;
  readonly cacheRows?: number;
  readonly optimized: boolean;
};

/** Distinct rows in random order. */
export function drawRows(
  { rows, batch }: EmbeddingOptions,
  partition: number,
  clock: number,
): number[] {
  const first = createPrng(partition, clock).below(rows);
  return Array.from({ length: batch }, (_, i) => (first + i * 7919) % rows);
}

export function countUses(
  options: EmbeddingOptions,
  partition: number,
  clocks: number,
): Int32Array {
  const uses = new Int32Array(options.rows);
  if (options.batch === options.rows) return uses.fill(Math.max(0, clocks));
  for (let clock = 0; clock < clocks; clock++)
    for (const row of drawRows(options, partition, clock)) uses[row]! += 1;
  return uses;
}

function declare(ctx: PushContext<EmbeddingOptions, null>, partition: number, clock: number) {
  const list = ctx.array('i32', ctx.options.batch);
  list.set(drawRows(ctx.options, partition, clock));
  return { uses: { at: list.byteOffset, count: list.length } };
}

export const program = defineProgram<EmbeddingOptions, PartitionWork, null>({
  name: 'embedding',
  tables: ({ options: { rows, cacheRows, optimized } }) => [
    {
      name: 'uses',
      rows,
      columns: 63,
      access: 'rows',
      initial: { uniform: Array.from({ length: 63 }, (_, column) => (column < 60 ? 0 : 2)) },
      ...(cacheRows && { cacheRows }),
      ...(optimized && { optimizer: { kind: 'sgd', learningRate: 1 } }),
    },
  ],
  clocks: ({ options }) => options.clocks,
  start: () => null,
  exactPrefetch: true,
  foldsEachPush: true,
  reads: (ctx, { partition, clock }) => declare(ctx, partition, clock),
  prefetch: (ctx, { partition, clock }) => declare(ctx, partition, clock + 1),
  push(ctx, { partition, clock }) {
    const {
      options,
      arena: { f32 },
    } = ctx;
    const table = ctx.table('uses');
    const rows = drawRows(options, partition, clock);
    const isAtomic = options.batch === options.rows && ctx.hosts.length === 1;
    for (let writer = 0; writer < ctx.partitions; writer++) {
      const least = countUses(options, writer, clock - options.staleness);
      const most = countUses(options, writer, clock + options.staleness + 1);
      const column = table.at / 4 + writer;
      rows.forEach((row, i) => {
        const seen = f32[column + 64 * i]!;
        if (seen < least[row]! || seen > most[row]!)
          throw new Error(
            `row ${row} has ${seen} uses by ${writer}, not ${least[row]} to ${most[row]}`,
          );
        if (isAtomic && seen !== f32[column])
          throw new Error(`a push of ${writer} is visible in part`);
      });
    }
    const { at, count } = declare(ctx, partition, clock).uses;
    const deltas = table.incRows(at, count) / 4;
    for (let i = 0; i < count; i++) f32[deltas + 64 * i + partition] = options.optimized ? -1 : 1;
  },
});
