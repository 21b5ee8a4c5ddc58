// Initial centres: rows are drawn with a probability proportional to their squared distance from earlier ones; then
// k-means++ selects the centres among them.
import { drawIndex, type Prng } from '../../base/prng.ts';
import type { Context } from '../../engine/program/program.ts';
import type { AllRows, Call } from '../core/parallel/map-rows.ts';
import type { Stepping } from '../core/parallel/phases.ts';
import { call } from '../core/parallel/call.ts';

type Drawing = {
  readonly rows: AllRows<{ count(ctx: never, rows: never): void }>;
  readonly prng: Prng;
  readonly columns: number;
  readonly clusters: number;
  /** Number of rows that are drawn at once, and in total. */
  readonly each: number;
  readonly drawn: number;
  /** Copies `count` centres from one address to another. */
  copy(from: number, to: number, count: number): void;
  /** Updates the nearest centre of each row after centres were added. */
  assign(
    from: number,
    visit: { readonly centres: number; readonly first: number },
  ): Stepping<Call, void, number>;
};

/** Number of candidates for each centre; the candidate with the smallest resulting inertia is taken. */
const tries = 3;

export function* drawSeeds(
  ctx: Context<{ readonly places: readonly [scales: number, ...rest: number[]] }>,
  { rows, prng, columns, clusters, each, drawn, copy, assign }: Drawing,
): Stepping<Call, void, void> {
  const { arena, kernels, options } = ctx;
  const [scales] = options.places;
  const [seeds, centres, entries] = [
    ctx.buffer('drawn'),
    ctx.buffer('centres'),
    ctx.buffer('entries'),
  ];
  for (let first = 0; first < drawn; first += each) {
    yield* rows.draw(each, { weights: 'near', buffer: 'drawn', to: first * columns * 4 });
    yield* assign(seeds + first * columns * 4, { centres: each, first });
  }
  // Each drawn row is weighted by the number of rows that are nearest to it.
  const counts = yield* rows.map('count', drawn);
  const members = arena.f64.slice(counts / 8, counts / 8 + drawn);
  const [distances, work] = [entries + drawn * 16, entries + drawn * 24];
  kernels.directory_dense(drawn, columns * 4, seeds, seeds, entries);
  let near = new Float64Array(drawn).fill(1e99);
  for (let centre = 0; centre < clusters; centre++) {
    const mass = near.map((distance, i) => distance * members[i]!);
    let [least, best] = [Infinity, near];
    for (let turn = 0; turn < tries; turn++) {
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
      const now = near.map((distance, i) => Math.min(distance, arena.f64[distances / 8 + i]!));
      const left = now.reduce((sum, distance, i) => sum + distance * members[i]!, 0);
      if (left >= least) continue;
      [least, best] = [left, now];
      copy(seed, centres + centre * columns * 4, 1);
    }
    near = best;
  }
}
