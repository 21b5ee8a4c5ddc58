// Matrix factorization by SGD on a rotation (Gemulla et al. 2011). Perpetuum divides the ratings into blocks, and moves the
// items' factors from host to host. A kernel (factors.kernel.ts) updates the factors of a block in place.
//
//   min Σ_(u,i) (r_ui − p_u·q_i)² + λ (‖p_u‖² + ‖q_i‖²)
//
// Prints the last epoch's mean squared error, an objective of about 0.148:
//
//     perpetuum train build/examples/14-rotation.js examples/data/ratings.csv.gz
import { defineRotation } from 'perpetuum';

// The package has this kernel compiled. For your own, give a relative path such as './factors.kernel.wasm'.
const root = import.meta.resolve('perpetuum/package.json');
export const kernels = new URL('build/wasm/factors.kernel.wasm', root).href;

export const program = defineRotation({
  maxIter: 30,
  options: {
    width: { default: 8, type: 'integer', minimum: 1, help: 'factors per user and item' },
    rate: { default: 0.03, minimum: 0, help: 'learning rate of the first epoch' },
    lambda: { default: 0.05, minimum: 0, help: 'L2 penalty' },
  },
  tables: ({ options }) => [
    { name: 'users', per: 'user', columns: options.width, initial: { uniform: 0.1 } },
    { name: 'items', per: 'item', columns: options.width, initial: { uniform: 0.1 } },
  ],
  start: ({ array, options }) => array('f32', options.width + 3),
  update({ block, table, options, epoch, maxIter, state: spare, userKernels, sum }) {
    const [p, q, rate] = [table('users'), table('items'), options.rate * (1 - epoch / maxIter)];
    const lists = [block.users, block.items, block.ratings].map((list) => list.byteOffset);
    const numbers = [block.count, p.rowBytes, rate, options.lambda];
    const loss = userKernels['step']!(...numbers, ...lists, p.at, q.at, spare.byteOffset);
    sum({ loss, rows: block.count });
  },
  predict({ users, items }, { user, item }) {
    const [p, q] = [users[user], items[item]];
    return p && q ? p.reduce((score, factor, f) => score + factor * q[f]!, 0) : 0;
  },
});
