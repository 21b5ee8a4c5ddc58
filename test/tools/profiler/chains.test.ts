// Loop-carried dependencies and their latencies.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findChains } from '../../../src/tools/profiler/custom/chains.ts';
import { readModule } from '../../../src/engine/wasm/module.ts';
import { mapSites } from '../../../src/engine/wasm/sites.ts';
import { smallModule, sumFunction } from '../../helpers/module.ts';

/** A loop whose body is `code`: local 0 is an i32, 1 and 2 are f32, 3 is an f64. */
function chains(...code: number[]) {
  const loop = { name: 'f', takes: 'iffF', gives: '', code: [0x03, 0x40, ...code, 0x0b] };
  const module = readModule(smallModule([loop]));
  const body = module.bodies[0]!;
  const { steps, sites } = mapSites([body]);
  const own = steps.get(body)!.filter(({ site }) => sites[site]!.loop !== undefined);
  return findChains(module, body, own);
}

test('chains: a running sum carries one addition per iteration', () => {
  const module = readModule(smallModule([sumFunction]));
  const body = module.bodies[0]!;
  assert.equal(findChains(module, body, mapSites([body]).steps.get(body)!), {
    carried: 1,
    steps: 1,
    hoistable: [],
  });
});

test('chains: steps add up through other variables, and through conversions', () => {
  // b ← a + a, a ← b · b
  const through = chains(0x20, 1, 0x20, 1, 0x92, 0x21, 2, 0x20, 2, 0x20, 2, 0x94, 0x21, 1);
  assert.equal(through, { carried: 1, steps: 2, hoistable: [] });
  // a ← f32(f64(a) + c)
  assert.equal(chains(0x20, 1, 0xbb, 0x20, 3, 0xa0, 0xb6, 0x21, 1), {
    carried: 1,
    steps: 3,
    hoistable: [],
  });
});

test('chains: pointer chasing adds latency but is not an accumulator', () => {
  const { carried, steps } = chains(0x20, 0, 0x28, 2, 0, 0x21, 0);
  assert.is(carried, 0);
  assert.ok(steps > 1, `${steps} additions`);
});

test('chains: only loop-invariant divisors and roots can be hoisted', () => {
  const hoistable = (...code: number[]) =>
    chains(...code, 0x21, 1).hoistable.map(({ name }) => name);
  assert.equal(hoistable(0x20, 1, 0x20, 2, 0x95), ['f32.div'], 'a ← a / b');
  assert.equal(hoistable(0x20, 2, 0x20, 1, 0x95), [], 'a ← b / a');
  assert.equal(hoistable(0x20, 2, 0x91), ['f32.sqrt'], 'a ← √b');
  assert.equal(hoistable(0x20, 1, 0x91), [], 'a ← √a');
});

test.run();
