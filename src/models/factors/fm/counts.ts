// Counts the rows in which each feature occurs, over all hosts. The penalties and the learning rate follow from this.
import { sumBy, upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowReader, rowIndexBytes, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { defineProgram, type PushContext } from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import type { Session } from '../../core/model.ts';
import { localSamples, storageCode, unpackBytes } from '../../core/parallel/rows.ts';
import { countEntries, run, viewBufferF64 } from '../../core/run.ts';

/** `counts`: address of an i32 for each feature. `squaredNorm`: the mean of ‖x‖². */
export type FeatureCounts = Readonly<Record<'counts' | 'squaredNorm', number>>;
type Options = Pick<FeatureCounts, 'counts'>;

/** Counts this worker's share of its host's rows. Returns the addresses of its sums, if it has a share. */
function countShare(ctx: PushContext<Options, null>) {
  const { arena, hosts, worker } = ctx;
  const data = localSamples(ctx.data as Samples);
  const { storage, columns, scale } = data;
  const host = hosts.find(({ last }) => worker < last)!;
  // Each share needs a counter per feature, which must not cost more than its entries.
  const affordable = Math.floor(countEntries(ctx.data) / hosts.length / columns / 4);
  const shares = Math.max(1, Math.min(host.last - host.first, affordable));
  if (worker - host.first >= shares) return undefined;
  const [counts, squares] = [allocateCleared(arena, 4 * columns), allocateCleared(arena, 8)];
  const work = storage === 'csr' ? 0 : arena.allocate(unpackBytes(data, 0));
  const range = splitRange(data.rows, shares, worker - host.first);
  const reader = createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: 1024 });
  reader.open(range);
  visitRows(reader, range, ({ first, last, directory }) => {
    ctx.poll();
    const rows = [storageCode[storage], last - first, columns, scale, directory] as const;
    arena.f64[squares / 8]! += ctx.kernels.fm_count(...rows, counts, work);
  });
  return { counts, squares };
}

export const fmCounts = defineProgram<Options, null, null, StepState<null, void>, void>({
  name: 'fm-counts',
  tables: () => [],
  buffers: ({ data }) => [
    { name: 'directory', bytes: rowIndexBytes(localSamples(data as Samples)) },
    { name: 'squares', bytes: 8 },
  ],
  start: () => null,
  push(ctx) {
    const [share, length] = [countShare(ctx), (ctx.data as Samples).columns];
    const into = ctx.options.counts;
    ctx.allReduce({ type: 'i32', length, terms: share?.counts, into, sparse: true });
    ctx.allReduce({ type: 'f64', length: 1, terms: share?.squares, into: ctx.buffer('squares') });
  },
  ...stepwise<Options, null, void>(function* ({ workers }) {
    yield upTo(workers).map(() => null);
  }),
});

/** Writes the counts to `counts`. All hosts must call this. */
export async function countFeatures(
  session: Session,
  data: Samples,
  counts: number,
): Promise<FeatureCounts> {
  const { arena } = session.host;
  const mark = arena.mark();
  const partitions = sumBy(session.world.threads, Number);
  const unsaved = { ...session, checkpointer: undefined, onEvent: () => undefined };
  const result = await run(unsaved, fmCounts, { data, options: { counts }, partitions });
  // Rounding removes the bits that depend on the number of workers.
  const squaredNorm = Math.fround(viewBufferF64(session, result, 'squares')[0]! / data.rows);
  arena.release(mark);
  return { counts, squaredNorm: squaredNorm || 1 };
}
