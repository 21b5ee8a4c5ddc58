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
  /** Number of rows drawn per round, and in total. */
  readonly drawsPerRound: number;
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

export function* drawSeeds(
  ctx: Context<{ readonly places: readonly [scales: number, ...rest: number[]] }>,
  { rows, prng, columns, clusters, drawsPerRound, drawn, copy, assign }: SeedingInput,
): ScheduleSteps<MapCall, void, void> {
  const { arena, kernels, options } = ctx;
  const [scales] = options.places;
  const [seeds, centres, entries] = [
    ctx.buffer('drawn'),
    ctx.buffer('centres'),
    ctx.buffer('entries'),
  ];
  for (let first = 0; first < drawn; first += drawsPerRound) {
    yield* rows.draw(drawsPerRound, { weights: 'near', buffer: 'drawn', to: first * columns * 4 });
    yield* assign(seeds + first * columns * 4, { centres: drawsPerRound, first });
  }
  // Each drawn row is weighted by the number of rows that are nearest to it.
  const counts = yield* rows.map('count', drawn);
  const members = arena.f64.slice(counts / 8, counts / 8 + drawn);
  const [distances, work] = [entries + drawn * 16, entries + drawn * 24];
  kernels.directory_dense(drawn, columns * 4, seeds, seeds, entries);
  let minDistances = new Float64Array(drawn).fill(1e99);
  for (let centre = 0; centre < clusters; centre++) {
    const mass = minDistances.map((distance, i) => distance * members[i]!);
    let [bestInertia, best] = [Infinity, minDistances];
    for (let attempt = 0; attempt < candidatesPerCentre; attempt++) {
      const seed = seeds + drawIndex(prng, mass) * columns * 4;
      call(ctx, 'rows_distances', {
        storage: 1,
        count: drawn,
        directory: entries,
        d: columns,
        scale: 1,
        s: scales,
        point: seed,
        out: distances,
        work,
      });
      const updated = minDistances.map((distance, i) =>
        Math.min(distance, arena.f64[distances / 8 + i]!),
      );
      const inertia = updated.reduce((sum, distance, i) => sum + distance * members[i]!, 0);
      if (inertia >= bestInertia) continue;
      [bestInertia, best] = [inertia, updated];
      copy(seed, centres + centre * columns * 4, 1);
    }
    minDistances = best;
  }
}
