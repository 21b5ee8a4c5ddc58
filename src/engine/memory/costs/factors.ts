// Costs of kernels of matrix factorization: see ../costs.ts. A rating has 2 bytes for its item, 1 or 4 for its value.
import { PartRatings, RowsPlan } from '../bindings/models/mf-plan.ts';
import type { Costs, MemoryReader } from '../cost.ts';

const maxSamples = 1024;

/** Number of ratings of users below `end`, from runs { user, length }. Sampled if there are many runs. */
function estimateRatings(
  data: MemoryReader,
  runCount: number,
  runs: number,
  end = Infinity,
): number {
  const samples = Math.min(runCount, maxSamples);
  let total = 0;
  for (let i = 0; i < samples; i++) {
    const run = runs + 8 * Math.floor((i * runCount) / samples);
    if (data.i32(run) < end) total += data.i32(run + 4);
  }
  return samples === 0 ? 0 : (total * runCount) / samples;
}

/** Number of ratings in rows [first, last) of a part. Sampled if there are many rows. */
function estimatePartRatings(
  { first, last, part }: Readonly<Record<'first' | 'last' | 'part', number>>,
  data: MemoryReader,
): number {
  const starts = data.address(part + PartRatings.fields.starts.offset);
  const ends = data.address(part + PartRatings.fields.ends.offset);
  const samples = Math.min(last - first, maxSamples);
  let ratings = 0;
  for (let i = 0; i < samples; i++) {
    const row = 4 * (first + Math.floor((i * (last - first)) / samples));
    ratings += data.i32(ends + row) - data.i32(starts + row);
  }
  return (ratings * (last - first)) / Math.max(1, samples);
}

type ChoiceArguments = Readonly<Record<'runCount' | 'end' | 'rowBytes' | 'runs' | 'code', number>>;

/** For each rating, a user's row is added to an item's row, or the other way round. */
function choiceCost({ runCount, end, rowBytes, runs, code }: ChoiceArguments, data: MemoryReader) {
  const ratings = estimateRatings(data, runCount, runs, end);
  return {
    bytes: 8 * runCount + (code ? 3 : 6) * ratings,
    operations: (2 * ratings * rowBytes) / 4,
    loads: ratings,
  };
}

export const factorCosts: Costs = {
  fm_update({ rows, nComponents, classes, ends }, data) {
    const [frequent, rare] = [data.i32(ends + 8 * rows - 8) / 4, data.i32(ends + 8 * rows - 4) / 4];
    const parameters = (classes > 2 ? classes : 1) * (frequent * (nComponents + 1) + rare);
    return { bytes: 12 * rows + 8 * (frequent + rare), operations: 11 * parameters };
  },
  mf_choice_users: choiceCost,
  mf_choice_items: choiceCost,
  mf_block({ runCount, rowBytes, itemCount, runs, code }, data) {
    const ratings = estimateRatings(data, runCount, runs);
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
    const b = data.i32(plan + RowsPlan.fields.b.offset);
    const other = data.i32(plan + RowsPlan.fields.otherRows.offset);
    const ratings = estimatePartRatings({ first, last, part }, data);
    const blocks = to - from;
    return {
      bytes: 8 * ratings + 4 * b * blocks * (2 * (last - first) + Math.min(ratings, other)),
      // Per rating: Σ x xᵀ (only half, by symmetry), Σ y x and p·x. Per row: solving a linear system.
      operations: blocks * (ratings * (b * b + 6 * b) + (last - first) * (b ** 3 / 3)),
      loads: ratings * blocks,
      among: 4 * b * other,
    };
  },
  mf_rows_cg({ first, last, lanes, plan, part }, data) {
    const ratings = estimatePartRatings({ first, last, part }, data);
    const other = data.i32(plan + RowsPlan.fields.otherRows.offset);
    return {
      bytes: 8 * ratings + 4 * lanes * (2 * (last - first) + Math.min(ratings, other)),
      // The residuals and two steps: five products with the rated rows.
      operations: lanes * (10 * ratings + 30 * (last - first)),
      loads: ratings,
      among: 4 * lanes * other,
    };
  },
  mf_codable: ({ count }) => ({ bytes: 4 * count, operations: 5 * count }),
  mf_count: ({ count }) => ({ bytes: 12 * count, operations: 3 * count, loads: 2 * count }),
  mf_partition: ({ count }) => ({ bytes: 24 * count, operations: 0, loads: 2 * count }),
  mf_place: ({ count, step }) => {
    return { bytes: (step ? 15 : 18) * count, operations: 2 * count, loads: 2 * count };
  },
};
