// pairs_route and pairs_update of assembly/parse/repeated.ts: a block's ratings go to the hosts of their users, and
// come back merged.
import { test } from 'uvu';
import { onEveryBuild, same, type Lab } from '../helpers/lab.ts';

type Columns = { readonly users: number[]; readonly items: number[]; readonly values: number[] };

/** Users 0 to 3 belong to these hosts; the block is on host 1. */
const [owners, self, hosts] = [Int32Array.of(2, 1, 0, 2), 1, 3];
const ratings = {
  users: [0, 1, 2, 3, 0, 2],
  items: [5, 6, 7, 8, 5, 9],
  values: [1, 2, 3, 4, 5, 6],
};

function placeBlock(lab: Lab, { users, items, values }: Columns) {
  const columns = [Int32Array.from(users), Int32Array.from(items), Float32Array.from(values)];
  const [user = 0, item = 0, value = 0] = columns.map((column) => lab.output(column));
  const at = lab.output(Int32Array.of(users.length, user, item, value, 0));
  const expect = (expected: Columns) => {
    const [count = 0] = lab.i32(at, 1);
    same(lab.i32(user, count), expected.users, 'users');
    same(lab.i32(item, count), expected.items, 'items');
    same(lab.f32(value, count), expected.values, 'values');
  };
  return { at, expect };
}

onEveryBuild("pairs_route groups other hosts' ratings by host, in their order", (lab) => {
  lab.reset();
  const zeros = ratings.users.map(() => 0);
  const block = placeBlock(lab, ratings);
  const routed = placeBlock(lab, { users: zeros, items: zeros, values: zeros });
  const ends = lab.output(4 * hosts);
  lab.kernels.pairs_route(block.at, lab.input(owners), self, hosts, ends, routed.at);
  lab.check('route');
  same(lab.i32(ends, hosts), [2, 2, 5], 'ends');
  routed.expect({ users: [2, 2, 0, 3, 0], items: [7, 9, 5, 8, 5], values: [3, 6, 1, 4, 5] });
  block.expect(ratings);
});

onEveryBuild('pairs_update applies the drops and merges made by other hosts', (lab) => {
  lab.reset();
  const block = placeBlock(lab, ratings);
  // Host 0 has dropped (2, 7), and host 2 has merged the two ratings of (0, 5).
  const routed = placeBlock(lab, { users: [2, 0, 3], items: [9, 5, 8], values: [6, 3, 4] });
  const ranges = lab.output(Int32Array.of(0, 1, 1, 1, 1, 3));
  lab.kernels.pairs_update(block.at, lab.input(owners), self, ranges, routed.at);
  lab.check('update');
  block.expect({ users: [0, 1, 3, 2], items: [5, 6, 8, 9], values: [3, 2, 4, 6] });
});

test.run();
