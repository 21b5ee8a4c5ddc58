// Initial centres: rows are drawn with a probability proportional to their squared distance from earlier ones; then
// k-means++ selects the centres among them. A centre that has lost all its rows is drawn again in the same way.
import { sumBy, upTo } from '../../base/lists.ts';
import { drawIndex, type Prng } from '../../base/prng.ts';
import { storageCode, weightsAddress } from '../../engine/dataset/rows/row-index.ts';
import { allocateArray, callKernel, i32, viewRecord } from '../core/solver/buffers.ts';
import {
  copyDrawnRows,
  pickDraws,
  selectDraws,
  type Draws,
  type RowMasses,
} from '../core/solver/draw-rows.ts';
import { defineState, type TaskSteps } from '../core/solver/solver.ts';
import { copy } from '../core/solver/vectors.ts';
import { assignRows, seedingRounds, solver, type Driver } from './assignment.ts';
import { pairArrayBytes } from '../../engine/memory/bindings/data.ts';
import { isAccelerated } from './passes.ts';

/** Number of candidates for each centre; the candidate with the smallest resulting inertia is taken. */
const candidatesPerCentre = 3;

const drawCandidates = solver.task('draw', { narrow: selectDraws }, (ctx, rows, draws: Draws) =>
  copyDrawnRows(ctx, rows, {
    draws,
    values: ctx.buffers.near.subarray(rows.first - ctx.data.first),
    into: ctx.buffers.candidates,
  }),
);

/** Sums the weights of the rows that are nearest to each candidate. */
const countMembers = solver.task(
  'count',
  { sums: 'sums', length: ({ drawn }) => drawn, sparse: true },
  ({ arena: { f64 }, data, buffers: { nearest } }, { first, last, term }) => {
    const weights = weightsAddress(data, first);
    for (let i = 0; i < last - first; i++)
      term[nearest[first - data.first + i]!]! += weights === 0 ? 1 : f64[weights / 8 + i]!;
  },
);

const viewCandidate = ({ buffers, shape }: Driver, index: number) =>
  viewRecord(buffers.candidates, index, shape.columns);

/** Updates the nearest candidate of each row after `count` were added. */
const addCandidates = (ctx: Driver, first: number, count: number, before: RowMasses) =>
  assignRows(ctx, ctx.buffers.candidates.subarray(first * ctx.shape.columns), {
    centres: count,
    first,
    ...(first > 0 && { inertia: before.total }),
  });

const getSparseCopies = defineState((): Int32Array[] => []);

/** Points the candidates' directory at sparse copies of them. */
function compressCandidates(ctx: Driver): void {
  const { columns: d, drawn } = ctx.shape;
  const { candidateIndex, unpacked } = ctx.buffers;
  const copies = getSparseCopies(ctx);
  for (let i = 0; i < drawn; i++) {
    const [entry, pairs] = [candidateIndex.byteOffset + 16 * i, unpacked.byteOffset];
    const count = ctx.kernels.row_pairs(storageCode.f32, entry, d, 1, pairs);
    if ((copies[i]?.length ?? -1) < 2 * count) copies[i] = allocateArray(ctx, i32(2 * count));
    const at = copies[i]!.byteOffset;
    ctx.arena.copy(at, pairs, 4 * count);
    ctx.arena.copy(at + 4 * count, pairs + pairArrayBytes(d), 4 * count);
    ctx.arena.i32.set([at, at + 4 * count, count], entry / 4);
  }
}

/**
 * Returns a function that computes the squared distances of one drawn row from the first `count` drawn rows. With
 * `csr`, these must not change any more.
 */
function createMeasure(ctx: Driver, storage: 'f32' | 'csr') {
  const { columns: d, drawn } = ctx.shape;
  const { candidates, candidateIndex: directory, distances: out, unpacked: work } = ctx.buffers;
  const rows = {
    storage: storageCode[storage],
    directory,
    d,
    scale: 1,
    s: ctx.options.addresses.scales,
    out,
    work,
  };
  const at = candidates.byteOffset;
  ctx.kernels.directory_dense(drawn, d * 4, at, at, directory.byteOffset);
  if (storage === 'csr') compressCandidates(ctx);
  return (index: number, count: number): Float64Array => {
    const point = viewCandidate(ctx, index).byteOffset;
    if (isAccelerated(ctx))
      ctx.kernels.kmeans_measure(count, d, rows.s, at, point, out.byteOffset, work.byteOffset);
    else callKernel(ctx, 'rows_distances', { count, point }, rows);
    return out.subarray(0, count);
  };
}

/** Clocks select the numbers of `ctx.prng`, and saving the state of an accelerated run takes a clock. */
const selectPrng = (ctx: Driver, own: Prng) => (isAccelerated(ctx) ? own : ctx.prng);

/** Draws rows in rounds, each by the distances after the previous round (k-means‖). */
function* drawInRounds(ctx: Driver, weights: RowMasses, prng: Prng): TaskSteps<void> {
  const count = ctx.shape.drawn / seedingRounds;
  for (let first = 0, masses = weights; first < ctx.shape.drawn; first += count) {
    yield* drawCandidates(ctx, pickDraws(selectPrng(ctx, prng), masses, { first, count }));
    masses = yield* addCandidates(ctx, first, count, masses);
  }
}

const findMinimum = (values: Float64Array) => values.reduce((a, b) => Math.min(a, b), Infinity);

/**
 * Draws rows with the probabilities of k-means++, but in a few passes instead of one for each row. A round proposes rows
 * by the distances of the last pass. Each is accepted with the probability new distance / old distance (rejection
 * sampling), where the new distance also counts the rows that this round has accepted.
 */
function* drawSequentially(ctx: Driver, weights: RowMasses, prng: Prng): TaskSteps<void> {
  const { nClusters, drawn } = ctx.shape;
  const measure = createMeasure(ctx, 'f32');
  let masses = weights;
  for (let first = 0, accepted = 0; first < drawn; first = accepted) {
    const proposed = Math.min(Math.max(1, first), nClusters, drawn - first);
    yield* drawCandidates(
      ctx,
      pickDraws(selectPrng(ctx, prng), masses, { first, count: proposed }),
    );
    for (let index = first; index < first + proposed; index++) {
      const distances = measure(index, accepted);
      const [before, within] = [distances.subarray(0, first), distances.subarray(first)].map(
        findMinimum,
      );
      // The first row of a round is always accepted: `within` is infinite.
      if (within! < before! && prng.uniform() * before! >= within!) continue;
      copy(ctx, viewCandidate(ctx, index), viewCandidate(ctx, accepted++));
    }
    masses = yield* addCandidates(ctx, first, accepted - first, masses);
  }
}

const sumDistances = solver.task('distances', {}, ({ arena, data, buffers }, { first, last }) => {
  const weights = weightsAddress(data, first);
  let mass = 0;
  for (let i = 0; i < last - first; i++)
    mass +=
      buffers.near[first - data.first + i]! * (weights === 0 ? 1 : arena.f64[weights / 8 + i]!);
  return { mass };
});

/** Moves the centres `empty` in `next` to rows that are far from their own centres, as many as there is room for. */
export function* reseed(ctx: Driver, empty: readonly number[], prng: Prng): TaskSteps<void> {
  const partitions = yield* sumDistances.byPartition(ctx);
  const masses = { total: sumBy(partitions, ({ mass }) => mass), partitions };
  const moved = empty.slice(0, ctx.shape.drawn);
  yield* drawCandidates(ctx, pickDraws(prng, masses, { first: 0, count: moved.length }));
  moved.forEach((centre, i) =>
    copy(ctx, viewCandidate(ctx, i), viewRecord(ctx.buffers.next, centre, ctx.shape.columns)),
  );
}

/** Takes the first distinct rows of twice as many draws. If they do not suffice, a centre is repeated, and reseeded later. */
function* drawRandomSeeds(ctx: Driver, weights: RowMasses, prng: Prng): TaskSteps<void> {
  const { columns, nClusters, drawn } = ctx.shape;
  yield* drawCandidates(ctx, pickDraws(prng, weights, { first: 0, count: drawn }));
  const measure = createMeasure(ctx, 'f32');
  const distinct = upTo(drawn).filter((index) => findMinimum(measure(index, index)) > 0);
  for (let centre = 0; centre < nClusters; centre++) {
    const candidate = viewCandidate(ctx, distinct[centre] ?? 0);
    copy(ctx, candidate, viewRecord(ctx.buffers.centres, centre, columns));
  }
}

/** `weights`: the sums of the rows' sample weights. */
export function* drawSeeds(ctx: Driver, weights: RowMasses, prng: Prng): TaskSteps<void> {
  if (ctx.options.init === 'random') return yield* drawRandomSeeds(ctx, weights, prng);
  const { columns, nClusters, drawn } = ctx.shape;
  if (ctx.options.init === 'k-means++') yield* drawSequentially(ctx, weights, prng);
  else yield* drawInRounds(ctx, weights, prng);
  yield* countMembers(ctx);
  const members = ctx.buffers.sums;
  const measure = createMeasure(ctx, ctx.data.storage === 'csr' ? 'csr' : 'f32');
  let minDistances = new Float64Array(drawn).fill(1e99);
  for (let centre = 0; centre < nClusters; centre++) {
    const mass = minDistances.map((distance, i) => distance * members[i]!);
    let [bestInertia, best] = [Infinity, minDistances];
    for (let attempt = 0; attempt < candidatesPerCentre; attempt++) {
      const index = drawIndex(prng, mass);
      const updated = measure(index, drawn).slice();
      let inertia = 0;
      for (let i = 0; i < drawn; i++) {
        updated[i] = Math.min(updated[i]!, minDistances[i]!);
        inertia += updated[i]! * members[i]!;
      }
      if (inertia >= bestInertia) continue;
      [bestInertia, best] = [inertia, updated];
      copy(ctx, viewCandidate(ctx, index), viewRecord(ctx.buffers.centres, centre, columns));
    }
    minDistances = best;
  }
}
