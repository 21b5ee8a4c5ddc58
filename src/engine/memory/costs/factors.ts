// Costs of kernels of matrix factorization: see ../costs.ts. A rating has 2 bytes for its item, 1 or 4 for its value.
import type { Costs, Data } from '../cost.ts';

const looks = 1024;

/** Number of ratings of users below `end`, from runs { user, length }. Sampled if there are many runs. */
function ratingsOf(data: Data, runCount: number, runs: number, end = Infinity): number {
  const most = Math.min(runCount, looks);
  let found = 0;
  for (let i = 0; i < most; i++) {
    const run = runs + 8 * Math.floor((i * runCount) / most);
    if (data.i32(run) < end) found += data.i32(run + 4);
  }
  return most === 0 ? 0 : (found * runCount) / most;
}

type Chosen = Readonly<Record<'runCount' | 'end' | 'rowBytes' | 'runs' | 'code', number>>;

/** For each rating, a user's row is added to an item's row, or the other way round. */
function choices({ runCount, end, rowBytes, runs, code }: Chosen, data: Data) {
  const ratings = ratingsOf(data, runCount, runs, end);
  return {
    bytes: 8 * runCount + (code ? 3 : 6) * ratings,
    operations: (2 * ratings * rowBytes) / 4,
    loads: ratings,
  };
}

export const factors: Costs = {
  mf_choice_users: choices,
  mf_choice_items: choices,
  mf_block({ runCount, rowBytes, itemCount, runs, code }, data) {
    const ratings = ratingsOf(data, runCount, runs);
    const rows = 2 * rowBytes * (runCount + itemCount);
    return {
      bytes: rows + 8 * runCount + (code ? 3 : 6) * ratings,
      // One prediction error, and a step of both rows.
      operations: (6 * ratings * rowBytes) / 4,
      loads: ratings,
      among: itemCount * rowBytes,
    };
  },
  mf_rows({ first, last, from, to, plan, part }, data) {
    const [b, other] = [data.i32(plan), data.i32(plan + 12)];
    const [starts, ends] = [data.address(part + 4), data.address(part + 8)];
    const most = Math.min(last - first, looks);
    let ratings = 0;
    for (let i = 0; i < most; i++) {
      const row = 4 * (first + Math.floor((i * (last - first)) / most));
      ratings += data.i32(ends + row) - data.i32(starts + row);
    }
    ratings *= (last - first) / Math.max(1, most);
    const blocks = to - from;
    return {
      bytes: 8 * ratings + 4 * b * blocks * (2 * (last - first) + Math.min(ratings, other)),
      // Per rating: Σ x xᵀ (only half, by symmetry), Σ y x and p·x. Per row: solving a linear system.
      operations: blocks * (ratings * (b * b + 6 * b) + (last - first) * (b ** 3 / 3)),
      loads: ratings * blocks,
      among: 4 * b * other,
    };
  },
  mf_codable: ({ count }) => ({ bytes: 4 * count, operations: 5 * count }),
  mf_count: ({ count }) => ({ bytes: 12 * count, operations: 3 * count, loads: 2 * count }),
  mf_partition: ({ count }) => ({ bytes: 24 * count, operations: 0, loads: 2 * count }),
  mf_place: ({ count, step }) => {
    return { bytes: (step ? 15 : 18) * count, operations: 2 * count, loads: 2 * count };
  },
};
