// Counts the rows in which each feature occurs, and finds its largest value, over all hosts. For `fm`, and for the `uses` of
// a custom algorithm's replicated tables.
import { collective } from '../../../base/collective.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowReader, rowIndexBytes, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { defineProgram, type PushContext } from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import type { Session } from '../model.ts';
import { localSamples, storageCode, unpackBytes } from './rows.ts';
import { countEntries, run, viewBufferF64 } from '../train/run.ts';

export type FeatureCounts = {
  /** Address of an i32 for each feature. */
  readonly counts: number;
  /** Address of an f32 for each feature: its largest |x| if that is above 1, else 0. The address is 0 if no feature has one. */
  readonly peaks: number;
  /** The mean of ‖x‖². */
  readonly squaredNorm: number;
};
type Options = Pick<FeatureCounts, 'counts' | 'peaks'>;

/** Counts this worker's share of its host's rows. Returns the addresses of its sums, if it has a share. */
function countShare(ctx: PushContext<Options, null>) {
  const { arena, hosts, worker } = ctx;
  const data = localSamples(ctx.data as Samples);
  const { storage, columns, scale } = data;
  const { peaks } = ctx.options;
  const host = hosts.find(({ last }) => worker < last)!;
  // Each share needs a counter per feature, which must not cost more than its entries.
  const affordable = Math.floor(countEntries(ctx.data) / hosts.length / columns / 4);
  const shares = Math.max(1, Math.min(host.last - host.first, affordable));
  if (worker - host.first >= shares) return undefined;
  const [counts, squares] = [allocateCleared(arena, 4 * columns), allocateCleared(arena, 16)];
  const work = storage === 'csr' ? 0 : arena.allocate(unpackBytes(data, 0));
  const range = splitRange(data.rows, shares, worker - host.first);
  const reader = createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: 1024 });
  reader.open(range);
  visitRows(reader, range, ({ first, last, directory }) => {
    ctx.poll();
    const rows = [storageCode[storage], last - first, columns, scale, directory] as const;
    arena.f64[squares / 8 + 1]! += ctx.kernels.fm_count(...rows, counts, peaks, squares, work);
  });
  return { counts, squares };
}

export const featureCountsProgram = defineProgram<Options, null, null, StepState<null, void>, void>(
  {
    name: 'feature-counts',
    tables: () => [],
    buffers: ({ data }) => [
      { name: 'directory', bytes: rowIndexBytes(localSamples(data as Samples)) },
      // Σ x², and the number of kernel calls that found a peak.
      { name: 'squares', bytes: 16 },
    ],
    start: () => null,
    push(ctx) {
      const [share, length] = [countShare(ctx), (ctx.data as Samples).columns];
      const into = ctx.options.counts;
      ctx.allReduce({ type: 'i32', length, terms: share?.counts, into, sparse: true });
      ctx.allReduce({ type: 'f64', length: 2, terms: share?.squares, into: ctx.buffer('squares') });
    },
    ...stepwise<Options, null, void>(function* ({ workers }) {
      yield upTo(workers).map(() => null);
    }),
  },
);

/** Replaces the peaks by their maxima over all hosts. */
async function reducePeaks({ host, world }: Session, at: number, columns: number): Promise<void> {
  if (world.size === 1) return;
  const peaks = host.arena.i32.subarray(at / 4, at / 4 + columns);
  const pairs: number[] = [];
  peaks.forEach((peak, feature) => peak > 0 && pairs.push(feature, peak));
  const own = new Uint8Array(Int32Array.from(pairs).buffer);
  for (const bytes of await collective(world, 'peaks', (comm) => comm.gather(own))) {
    // The bits of positive floats have the order of their values.
    const list = new Int32Array(new Uint8Array(bytes).buffer);
    for (let i = 0; i < list.length; i += 2)
      peaks[list[i]!] = Math.max(peaks[list[i]!]!, list[i + 1]!);
  }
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
  const [squares = 0, hasPeaks] = viewBufferF64(session, result, 'squares');
  arena.release(mark);
  if (hasPeaks) await reducePeaks(session, options.peaks, data.columns);
  // Rounding removes the bits that depend on the number of workers.
  const squaredNorm = Math.fround(squares / data.rows) || 1;
  return { counts: options.counts, peaks: hasPeaks ? options.peaks : 0, squaredNorm };
}
