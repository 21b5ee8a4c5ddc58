// Timing cases for the kernels of matrix factorization: see ../cases.ts.
import {
  RowsPlan,
  PENALTY_PER_RATING,
  PartRatings,
  rowsWorkBytes,
} from '../../../engine/memory/bindings/models/mf-plan.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

const rank = 32;
const rowBytes = 4 * rank;
/** Number of ratings per user in a block, and mean number of ratings per item. */
const [perUser, perItem] = [16, 8];
/** Item indices within a block have 16 bits. */
const itemsMax = 65_536;

/** A block of ratings in the format of assembly/models/mf-grid.ts. */
function block(lab: KernelLab, ratings: number) {
  const users = Math.max(1, Math.floor(ratings / perUser));
  const items = Math.min(itemsMax, Math.max(perUser, Math.floor(ratings / perItem)));
  const number = (n: number, value: number) => lab.floats(n, () => value);
  return {
    runCount: users,
    rowBytes,
    slices: 1,
    eta: 0.01,
    weight: 1,
    bias: 0,
    itemCount: items,
    code: 0,
    runs: lab.integers(2 * users, (i) => (i % 2 === 0 ? i / 2 : perUser)),
    ix: lab.shorts(users * perUser, () => lab.randomBelow(items)),
    values: lab.floats(users * perUser + 4),
    users: lab.floats(users * rank),
    items: lab.floats(items * rank),
    userDecay: number(users, 0.01),
    userPrior: number(users, 0),
    base: number(items, 1),
    decay: number(items, 0.01),
    prior: number(items, 0),
  };
}

/** Arguments for solving rows of 32 factors from their ratings, as als does (assembly/models/mf-rows.ts). */
function rows(lab: KernelLab, ratings: number) {
  const [n, items] = [ratings / perUser, ratings / perItem].map((size) =>
    Math.max(perUser, Math.floor(size)),
  ) as [number, number];
  const scratchBytes = 2 ** 14;
  const starts = lab.integers(n + 1, (i) => i * perUser);
  const ids = lab.integers(n * perUser, () => lab.randomBelow(items));
  const plan = lab.struct(RowsPlan, {
    b: 16,
    blocks: 2,
    otherBytes: rowBytes,
    otherRows: items,
    fixed: -1,
    free: -1,
    flags: PENALTY_PER_RATING,
    gatherBytes: scratchBytes,
    lambda: 0.05,
    omega: 1,
    own: lab.floats(n * rank),
    other: lab.floats(items * rank),
    work: lab.allocate(rowsWorkBytes(16, 2, scratchBytes, perUser)),
  });
  return {
    first: 0,
    last: n,
    from: 0,
    to: 2,
    applied: -1,
    plan,
    part: lab.struct(PartRatings, {
      starts,
      ends: starts + 4,
      ids,
      values: lab.floats(n * perUser),
    }),
    sums: lab.allocate(16),
    steps: n * perUser,
  };
}

export const factors: TimingCases = {
  mf_block: { per: 'rating', bytes: rowBytes / perUser + rowBytes / perItem + 6, args: block },
  mf_block_error: {
    per: 'rating',
    bytes: rowBytes / perUser + rowBytes / perItem + 6,
    args: block,
  },
  mf_rows: {
    per: 'rating',
    bytes: rowBytes / perUser + rowBytes / perItem + 8,
    args: rows,
  },
  mf_rows_cg: {
    per: 'rating',
    bytes: rowBytes / perUser + rowBytes / perItem + 8,
    args: (lab, n) => ({ ...rows(lab, n), lanes: rank }),
  },
  mf_confidence: {
    per: 'rating',
    bytes: 8,
    args: (lab, n) => ({
      count: n,
      a: 1,
      values: lab.floats(n, () => lab.uniform()),
      weights: lab.allocate(4 * n),
    }),
  },
};
