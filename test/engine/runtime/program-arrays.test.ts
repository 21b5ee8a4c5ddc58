// Arrays that programs allocate for kernels are zeroed, disjoint, and reused by each push.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import { createProgramArrays } from '../../../src/engine/runtime/program-arrays.ts';

const layout = planLayout(1, 64 * 2 ** 20);
const arena = openArena(createMemory(layout.bytes), layout, true);

for (const check of [false, true]) {
  test(`program arrays: each push reuses the same memory, zeroed (check: ${check})`, () => {
    const { make, nextPush } = createProgramArrays(arena, check);
    const lasting = make('i32', 5).fill(7);
    let after = 0;
    for (let push = 0; push < 100; push++) {
      nextPush();
      const [one, other] = [make('f32', 1 + (push % 7)), make('f64', 9)];
      assert.ok(one.every((value) => value === 0) && other.every((value) => value === 0));
      one.fill(3);
      other.fill(3);
      assert.is(arena.f32[one.byteOffset / 4], 3, 'kernels see it');
      if (push === 20) after = arena.mark();
    }
    assert.is(arena.mark(), after, 'pushes need no more memory than the largest of them');
    assert.equal([...lasting], [7, 7, 7, 7, 7]);
  });
}

test.run();
