// Counts the rows in which each feature occurs, and finds its largest value, over all hosts. For `fm`, and for the `uses` of
// a custom algorithm's replicated tables.
import { collective } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../../engine/dataset/rows/blocks.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { Session } from '../model.ts';
import { localSamples, storageCode, unpackBytes } from './rows.ts';
import { countEntries, run } from '../train/run.ts';
import { callKernel, f64 } from '../solver/buffers.ts';
import { Solver } from '../solver/solver.ts';

export type FeatureCounts = {
  /** Address of an i32 for each feature. */
  readonly counts: number;
  /** Address of an f32 for each feature: its largest |x| if that is above 1, else 0. The address is 0 if no feature has one. */
  readonly peaks: number;
  /** The mean of ‖x‖². */
  readonly squaredNorm: number;
};
type Options = Pick<FeatureCounts, 'counts' | 'peaks'>;

const solver = new Solver({
  name: 'feature-counts',
  shape: ({ options }: Setup<Options>) => options,
  // Σ x², and the number of kernel calls that found a peak.
  buffers: () => ({ squares: f64(2) }),
  workBytes: () => 0,
});

/** Counts this worker's share of its host's rows. Returns the addresses of its sums, if it has a share. */
function countShare(ctx: typeof solver.DirectWorker) {
  const { arena, hosts, worker } = ctx;
  const data = localSamples(ctx.data);
  const { storage, columns: d, scale } = data;
  const host = hosts.find(({ last }) => worker < last)!;
  // Each share needs a counter per feature, which must not cost more than its entries.
  const affordable = Math.floor(countEntries(ctx.data) / hosts.length / d / 4);
  const shares = Math.max(1, Math.min(host.last - host.first, affordable));
  if (worker - host.first >= shares) return undefined;
  const sums = { counts: allocateCleared(arena, 4 * d), squares: allocateCleared(arena, 16) };
  const work = storage === 'csr' ? 0 : arena.allocate(unpackBytes(data, 0));
  const common = { ...ctx.shape, ...sums, storage: storageCode[storage], d, scale, work };
  const visit = createRowVisitor(ctx, data, 1024);
  visit(splitRange(data.rows, shares, worker - host.first), ({ first, last, directory }) => {
    const rows = { count: last - first, directory };
    arena.f64[sums.squares / 8 + 1]! += callKernel(ctx, 'fm_count', rows, common);
  });
  return sums;
}

export const featureCountsProgram = solver.workerProgram((ctx) => {
  const { counts, squares } = countShare(ctx) ?? {};
  const length = ctx.data.columns;
  ctx.allReduce({ type: 'i32', length, terms: counts, into: ctx.shape.counts, sparse: true });
  ctx.allReduce({ type: 'f64', length: 2, terms: squares, into: ctx.buffers.squares.byteOffset });
});

/** Replaces the peaks by their maxima over all hosts. Each host reduces every n-th feature; zeros are not sent. */
async function reducePeaks({ host, world }: Session, at: number, columns: number): Promise<void> {
  if (world.size === 1) return;
  const peaks = host.arena.i32.subarray(at / 4, at / 4 + columns);
  const encodeShard = (rank: number) => {
    const pairs: number[] = [];
    for (let j = rank; j < columns; j += world.size) if (peaks[j]! > 0) pairs.push(j, peaks[j]!);
    return new Uint8Array(Int32Array.from(pairs).buffer);
  };
  const merge = (bytes: Uint8Array) => {
    // The bits of positive floats have the order of their values.
    const list = new Int32Array(new Uint8Array(bytes).buffer);
    for (let i = 0; i < list.length; i += 2)
      peaks[list[i]!] = Math.max(peaks[list[i]!]!, list[i + 1]!);
  };
  await collective(world, 'peaks', async (comm) => {
    (await comm.allToAll(world.threads.map((_, rank) => encodeShard(rank)))).forEach(merge);
    (await comm.gather(encodeShard(world.rank))).forEach(merge);
  });
}

/** Writes to `counts`, and to the zeroed `peaks`. All hosts must call this. */
export async function countFeatures(
  session: Session,
  data: Samples,
  options: Options,
): Promise<FeatureCounts> {
  const { arena } = session.host;
  const mark = arena.mark();
  const partitions = sumBy(session.world.threads, Number);
  const unsaved = { ...session, checkpointer: undefined, onEvent: () => undefined };
  const result = await run(unsaved, featureCountsProgram, { data, options, partitions });
  const [squares = 0, hasPeaks] = result.buffers.squares;
  arena.release(mark);
  if (hasPeaks) await reducePeaks(session, options.peaks, data.columns);
  // Rounding removes the bits that depend on the number of workers.
  const squaredNorm = Math.fround(squares / data.rows) || 1;
  return { counts: options.counts, peaks: hasPeaks ? options.peaks : 0, squaredNorm };
}
