// Bayesian personalized ranking (Rendle et al. 2009): a recommender for pairs without ratings, such as loans or clicks.
// It learns to score an item that a user has chosen above a random one. A kernel (bpr.kernel.ts) updates the factors in place.
//
//   min Σ_{user u, chosen item p, random item n} −log σ(u·(p − n)) + λ/2 (‖u‖² + ‖p‖² + ‖n‖²)
//
// Prints the last epoch's loss per pair, without the penalty, an objective of about 0.51:
//
//     perpetuum train build/examples/12-bpr.js examples/data/books.csv
import { defineRatings } from 'perpetuum';

// The package has this kernel compiled. For your own, give a relative path such as './bpr.kernel.wasm'.
const root = import.meta.resolve('perpetuum/package.json');
export const kernels = new URL('build/wasm/bpr.kernel.wasm', root).href;

export const program = defineRatings({
  name: 'bpr',
  maxIter: 30,
  batch: 500,
  shuffle: true,
  options: {
    width: { default: 64, type: 'integer', minimum: 1, help: 'factors per user and item' },
    rate: { default: 0.05, minimum: 0, help: 'learning rate' },
    lambda: { default: 0.05, minimum: 0, help: 'L2 penalty' },
  },
  tables({ data, options: { width } }) {
    const factors = { columns: width, access: 'replicated', initial: { uniform: 0.1 } } as const;
    return [
      { name: 'users', rows: data.users, ...factors },
      { name: 'items', rows: data.items, ...factors },
    ];
  },
  start(ctx) {
    const createList = () => ctx.array('i32', ctx.maxBatchRows);
    return { users: createList(), chosen: createList(), others: createList() };
  },
  push(ctx) {
    const { users, chosen, others } = ctx.state;
    const { width, rate, lambda } = ctx.options;
    let count = 0;
    for (const { user, item } of ctx.ratings()) {
      users[count] = user;
      chosen[count] = item;
      others[count++] = ctx.prng.below(ctx.data.items);
    }
    const locate = (table: string, { byteOffset }: Int32Array) => {
      ctx.table(table).locate(byteOffset, count, byteOffset);
      return byteOffset;
    };
    const lists = [locate('users', users), locate('items', chosen), locate('items', others)];
    ctx.sum({ loss: ctx.userKernels['step']!(count, width, rate, lambda, ...lists), rows: count });
  },
  predict({ users, items }, { user, item }) {
    const [u, v] = [users![user], items![item]];
    return u && v ? u.reduce((score, factor, f) => score + factor * v[f]!, 0) : 0;
  },
});
