// assembly/models/mf-liked.ts against its formulas.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, floats, onEveryBuild, createTestPrng } from '../helpers/lab.ts';

onEveryBuild('mf_liked scores items for the average user, shrinking rarely rated ones', (lab) => {
  const prng = createTestPrng(4);
  for (const [users, items, rank] of [
    [5, 7, 3],
    [1, 1, 4],
    [9, 20, 1],
  ] as const) {
    lab.reset();
    const [p, q, b] = [users * rank, items * rank, items].map((n) => floats(n, prng));
    const counts = Int32Array.from({ length: items }, (_, i) => i % 4);
    const places = [p!, q!, b!].map((values) => lab.input(values));
    const [userRows = 0, itemRows = 0, bias = 0] = places;
    for (const [n, itemBias] of [
      [lab.input(counts), bias],
      [0, 0],
    ] as const) {
      const scores = lab.output(items * 16);
      lab.kernels.mf_liked(
        users,
        items,
        rank,
        5,
        n,
        userRows,
        itemRows,
        itemBias,
        lab.output(rank * 8),
        scores,
      );
      const wanted = Array.from({ length: items }, (_, i) => {
        let sum = 0;
        for (let u = 0; u < users; u++) {
          for (let k = 0; k < rank; k++) sum += p![u * rank + k]! * q![i * rank + k]!;
        }
        const score = sum / users + (itemBias === 0 ? 0 : b![i]!);
        return n === 0 ? score : (score * counts[i]!) / (counts[i]! + 5);
      });
      const rows = lab.f32(scores, items * 4);
      allClose(
        rows.filter((_, at) => at % 4 === 0),
        wanted,
        1e-6,
        `${items} items`,
      );
      assert.ok(rows.every((value, at) => at % 4 === 0 || value === 0));
    }
    lab.check(`${items} items`);
  }
});

onEveryBuild('mf_rare marks items with few ratings or a zero bias', (lab) => {
  const marks = lab.output(5);
  lab.kernels.mf_rare(5, 3, lab.input(Int32Array.of(0, 3, 2, 900, 1)), marks);
  assert.equal([...lab.u8(marks, 5)], [1, 0, 1, 0, 1]);
  lab.kernels.mf_rare(5, 1, lab.input(Float32Array.of(0, -1e-9, 2, -3, 0)), marks);
  assert.equal([...lab.u8(marks, 5)], [1, 0, 0, 0, 1]);
  lab.check('rare');
});

test.run();
