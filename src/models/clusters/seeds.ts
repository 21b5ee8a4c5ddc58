// Initial centres: rows are drawn with a probability proportional to their squared distance from earlier ones; then
// k-means++ selects the centres among them.
import { drawIndex, type Prng } from '../../base/prng.ts';
import type { Context } from '../../engine/program/program.ts';
import type { AllRows, MapCall } from '../core/parallel/map-rows.ts';
import type { ScheduleSteps } from '../core/parallel/phases.ts';
import { call } from '../core/parallel/call.ts';

type SeedingInput = {
  readonly rows: AllRows<{ count(ctx: never, rows: never): void }>;
  readonly prng: Prng;
  readonly columns: number;
  readonly clusters: number;
  /** True for k-means++, in which each drawn row depends on all earlier ones. */
  readonly isSequential: boolean;
  /** Number of rows to draw: see `countDraws`. */
  readonly drawn: number;
  /** Copies `count` centres from one address to another. */
  copy(from: number, to: number, count: number): void;
  /** Updates the nearest centre of each row after centres were added. */
  assign(
    from: number,
    args: { readonly centres: number; readonly first: number },
  ): ScheduleSteps<MapCall, void, number>;
};

/** Number of candidates for each centre; the candidate with the smallest resulting inertia is taken. */
const candidatesPerCentre = 3;

/** Rounds of k-means‖. */
const rounds = 5;

/** Number of rows that are drawn as candidates for the centres. */
export const countDraws = (clusters: number, isSequential: boolean): number =>
  isSequential ? 2 * clusters : rounds * Math.ceil(clusters / 2);

type SeedingContext = Context<{ readonly places: readonly [scales: number, ...rest: number[]] }>;

/** Returns a function that computes the squared distances of one drawn row from the first `count` drawn rows. */
function createMeasure(ctx: SeedingContext, { columns, drawn }: SeedingInput) {
  const [seeds, entries] = [ctx.buffer('drawn'), ctx.buffer('entries')];
  const [out, work] = [entries + drawn * 16, entries + drawn * 24];
  const [s] = ctx.options.places;
  ctx.kernels.directory_dense(drawn, columns * 4, seeds, seeds, entries);
  return (index: number, count: number): Float64Array => {
    const point = seeds + index * columns * 4;
    call(ctx, 'rows_distances', {
      storage: 1,
      count,
      directory: entries,
      d: columns,
      scale: 1,
      s,
      point,
      out,
      work,
    });
    return ctx.arena.f64.subarray(out / 8, out / 8 + count);
  };
}

/** Draws rows in rounds, each by the distances after the previous round (k-means‖). */
function* drawInRounds(
  ctx: SeedingContext,
  input: SeedingInput,
): ScheduleSteps<MapCall, void, void> {
  const { rows, columns, drawn, assign } = input;
  const drawsPerRound = drawn / rounds;
  for (let first = 0; first < drawn; first += drawsPerRound) {
    const to = first * columns * 4;
    yield* rows.draw(drawsPerRound, { weights: 'near', buffer: 'drawn', to });
    yield* assign(ctx.buffer('drawn') + to, { centres: drawsPerRound, first });
  }
}

const findMinimum = (values: Float64Array) => values.reduce((a, b) => Math.min(a, b), Infinity);

/**
 * Draws rows with the probabilities of k-means++, but in a few passes instead of one for each row. A round proposes rows
 * by the distances of the last pass. Each is accepted with the probability new distance / old distance (rejection
 * sampling), where the new distance also counts the rows that this round has accepted.
 */
function* drawSequentially(
  ctx: SeedingContext,
  input: SeedingInput,
): ScheduleSteps<MapCall, void, void> {
  const { rows, prng, columns, clusters, drawn, copy, assign } = input;
  const measure = createMeasure(ctx, input);
  const addressOf = (index: number) => ctx.buffer('drawn') + index * columns * 4;
  for (let first = 0, accepted = 0; first < drawn; first = accepted) {
    const proposed = Math.min(Math.max(1, first), clusters, drawn - first);
    yield* rows.draw(proposed, { weights: 'near', buffer: 'drawn', to: first * columns * 4 });
    for (let index = first; index < first + proposed; index++) {
      const distances = measure(index, accepted);
      const [before, within] = [distances.subarray(0, first), distances.subarray(first)].map(
        findMinimum,
      );
      // The first row of a round is always accepted: `within` is infinite.
      if (within! < before! && prng.uniform() * before! >= within!) continue;
      copy(addressOf(index), addressOf(accepted++), 1);
    }
    yield* assign(addressOf(first), { centres: accepted - first, first });
  }
}

export function* drawSeeds(
  ctx: SeedingContext,
  input: SeedingInput,
): ScheduleSteps<MapCall, void, void> {
  const { rows, prng, columns, clusters, drawn, copy } = input;
  const [seeds, centres] = [ctx.buffer('drawn'), ctx.buffer('centres')];
  yield* (input.isSequential ? drawSequentially : drawInRounds)(ctx, input);
  // Each drawn row is weighted by the number of rows that are nearest to it.
  const counts = yield* rows.map('count', drawn);
  const members = ctx.arena.f64.slice(counts / 8, counts / 8 + drawn);
  const measure = createMeasure(ctx, input);
  let minDistances = new Float64Array(drawn).fill(1e99);
  for (let centre = 0; centre < clusters; centre++) {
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
      copy(seeds + index * columns * 4, centres + centre * columns * 4, 1);
    }
    minDistances = best;
  }
}
