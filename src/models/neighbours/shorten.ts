// Gives the points short vectors (assembly/models/near-short.ts), if a trial shows that a search by them is faster. The
// search finds the same neighbours either way. Costs are in products of two long vectors.
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  basisWorkBytes,
  SHORT_VALUES,
  shortBasisBytes,
  shortenWorkBytes,
} from '../../engine/memory/bindings/models/near-short.ts';
import type { Session } from '../core/model.ts';
import { chunkRows, scaleRows } from '../core/parallel/points.ts';
import { callKernel, f32, i32, u8 } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import { runPass } from '../core/train/pass.ts';
import type { PointSet, ShortPoints } from './scan.ts';

/** The points that the basis comes from, as many others for the trial, and the rows of the trial. */
const sample = { points: 512, rows: 32 } as const;
/** Shortening a vector, the basis with its trial, and measuring a candidate, which waits for memory. */
const costs = { vector: 2 * SHORT_VALUES, basis: 1024 * sample.points, candidate: 24 } as const;

/** What a search by short vectors may spend on candidates, for each row and point, and still be faster. */
function computeAllowance({ rows, columns }: Samples, points: number): number {
  const preparation = costs.basis + costs.vector * (rows + points);
  return 1 - (2 * SHORT_VALUES) / columns - preparation / (rows * points);
}

/** A trial that fails is lost, so it must be cheap beside the search, and have much to gain. */
const isWorthTrying = (data: Samples, { count, listed, metric }: PointSet): boolean =>
  listed === undefined &&
  metric !== 'manhattan' &&
  count >= 2 * sample.points &&
  data.rows * count >= 8 * costs.basis &&
  computeAllowance(data, count) >= 1 / 2;

/** `k`: the length of the rows' lists. */
type Options = PointSet & { readonly k: number };

const solver = new Solver({
  name: 'neighbours-shorten',
  shape: ({ data, options }: SolverSetup<Options>) => ({
    d: data.columns,
    count: options.count,
    stride: 4 * data.columns * Math.floor(options.count / sample.points),
  }),
  buffers: ({ d, count }) => ({
    basis: u8(shortBasisBytes(d)),
    vectors: f32(count * SHORT_VALUES),
    isFaster: i32(1),
  }),
  chunkRows: () => chunkRows,
});
type Worker = typeof solver.DirectWorker;

/** The share of the points that a row has to measure, estimated on a sample of both. */
function estimateDoubtfulShare(ctx: Worker, { scan }: typeof solver.Partition, work: number) {
  const { arena, kernels, data, options, buffers } = ctx;
  const [{ d, stride }, count] = [ctx.shape, sample.points];
  const k = Math.ceil((Math.min(options.k, options.count) * count) / options.count);
  const [x, shortRow] = [arena.allocate(4 * d), arena.allocate(4 * SHORT_VALUES)];
  // These points follow those of the basis, which it fits better than others.
  const points = options.points + 4 * d;
  const [basis, shortPoints] = [buffers.basis.byteOffset, buffers.vectors.byteOffset];
  kernels.near_shorten(count, d, points, stride, basis, shortPoints, work);
  const trial = { count, d, k, x, shortRow, points, stride, shortPoints, basis, work };
  let doubtful = 0;
  for (let i = 0; i < sample.rows; i++) {
    const first = data.first + Math.floor((i * data.rows) / sample.rows);
    scan((chunk) => scaleRows(ctx, chunk, x), { first, last: first + 1 });
    kernels.near_shorten(1, d, x, 0, basis, shortRow, work);
    doubtful += callKernel(ctx, 'near_count_doubtful', { most: count / 4 }, trial);
  }
  return doubtful / sample.rows / count;
}

function tryBasis(ctx: Worker, rows: typeof solver.Partition): void {
  if (rows.index > 0) return;
  const [{ points, count }, { basis, isFaster }] = [ctx.options, ctx.buffers];
  const { d, stride } = ctx.shape;
  const work = ctx.arena.allocate(basisWorkBytes(d));
  ctx.kernels.near_basis(sample.points, d, points, stride, basis.byteOffset, work);
  const cost = costs.candidate * estimateDoubtfulShare(ctx, rows, work);
  isFaster[0] = Number(cost < computeAllowance(ctx.data, count));
}

function shortenPoints(ctx: Worker, { index }: typeof solver.Partition): void {
  const [{ d, count }, { basis, vectors, isFaster }] = [ctx.shape, ctx.buffers];
  if (!isFaster[0]) return;
  const work = ctx.arena.allocate(shortenWorkBytes(d));
  const { first, last } = splitRange(count, ctx.partitions, index);
  for (let at = first; at < last; at += chunkRows) {
    ctx.poll();
    const [points, out] = [
      ctx.options.points + at * 4 * d,
      vectors.byteOffset + at * 4 * SHORT_VALUES,
    ];
    ctx.kernels.near_shorten(
      Math.min(chunkRows, last - at),
      d,
      points,
      4 * d,
      basis.byteOffset,
      out,
      work,
    );
  }
}

export const neighboursShorten = solver.localProgram(tryBasis, shortenPoints);

/** The short vectors for a search of these rows, if they make it faster. */
export async function shorten(
  session: Session,
  data: Samples,
  options: Options,
): Promise<ShortPoints | undefined> {
  const { arena, threads: partitions } = session.host;
  const freeBytes = session.countFreeBytes?.() ?? arena.layout.bytes - arena.mark();
  const bytes = 4 * SHORT_VALUES * options.count + partitions * basisWorkBytes(data.columns);
  // The search needs memory too.
  if (!isWorthTrying(data, options) || bytes > freeBytes / 2) return undefined;
  const [mark, stepNs] = [arena.mark(), (options.count * data.columns * costs.vector) / 64];
  const { buffers } = await runPass(session, neighboursShorten, {
    data,
    partitions,
    stepNs,
    options,
  });
  if (buffers.isFaster[0])
    return { basis: buffers.basis.byteOffset, shortPoints: buffers.vectors.byteOffset };
  arena.release(mark);
  return undefined;
}
