// A restored schedule gives the same phases as the one that was saved.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng, resumePrng, type Prng } from '../../../src/base/prng.ts';
import { createCorrelations } from '../../../src/engine/scheduler/correlations.ts';
import { createSchedule } from '../../../src/engine/scheduler/schedule.ts';
import { groupedCorrelations } from '../../helpers/correlations.ts';
import { assertProperty, fc } from '../../helpers/properties.ts';

const setups = fc.record({
  kind: fc.constantFrom('dynamic', 'dynamic', 'static', 'random', 'cyclic'),
  select: fc.constantFrom('sample', 'top'),
  variables: fc.integer({ min: 3, max: 90 }),
  phaseSize: fc.integer({ min: 1, max: 5 }),
  depth: fc.integer({ min: 0, max: 2 }),
  schedulers: fc.integer({ min: 1, max: 3 }),
});

function open(setup, seed: number) {
  const groups = Array.from({ length: setup.variables }, (_, j) => (j * seed) % 7);
  const correlation = groupedCorrelations(groups, seed);
  // So few slots that variables are evicted.
  const correlations = createCorrelations({ threshold: 0.3, slots: 40 });
  const schedule = createSchedule({ ...setup, correlations });
  /** Makes one call at random, and returns what the schedule has answered. */
  const step = (prng: Prng, inFlight) => {
    if (inFlight.length > 0 && prng.uniform() < 0.3) {
      const { number, picked } = inFlight.splice(prng.below(inFlight.length), 1)[0];
      const changes = Float64Array.from(picked, () => Math.max(0, prng.uniform() - 0.3));
      return schedule.done(number, changes);
    }
    const list = schedule.candidates(prng);
    const gram = Array.from(list, (j) =>
      Array.from(list, (k) => (1 + j) * (1 + k) * correlation(j, k)),
    );
    correlations.note(list, gram.flat());
    if (list.length > 0) return list;
    const phase = schedule.next(prng);
    if (phase !== undefined) inFlight.push(phase);
    return [phase, correlations.strong];
  };
  return { schedule, step };
}

test('schedule: a restored one gives the same candidates and phases, after any call', async () => {
  await assertProperty(
    fc.property(setups, fc.integer({ min: 1, max: 1e6 }), fc.nat(120), (setup, seed, calls) => {
      const [first, prng, inFlight] = [open(setup, seed), createPrng(seed), []];
      for (let i = 0; i < calls; i++) first.step(prng, inFlight);
      const [state, copy, stillInFlight] = [
        first.schedule.save(),
        resumePrng(prng.state()),
        [...inFlight],
      ];
      const expected = Array.from({ length: 40 }, () => first.step(prng, inFlight));
      const second = open(setup, seed);
      // What it had learnt before is forgotten.
      second.step(createPrng(1), []);
      second.schedule.restore(state);
      assert.equal(
        expected.map(() => second.step(copy, stillInFlight)),
        expected,
      );
    }),
    { numRuns: 100 },
  );
});

test('correlations: note reads only the rows that newOf asks for', () => {
  for (const filler of [0, NaN, 7]) {
    const correlations = createCorrelations({ threshold: 0.3 });
    correlations.note(Int32Array.of(1, 2), [4, 2, 2, 4]);
    correlations.note(Int32Array.of(3, 1, 2), [1, 1, 0, ...new Array(9).fill(filler)]);
    const pairs = [
      [1, 2],
      [3, 1],
      [3, 2],
    ].map(([j, k]) => correlations.between(j, k));
    assert.equal(pairs, [0.5, 0.5, 0]);
    assert.throws(
      () => correlations.note(Int32Array.of(4, 5), [1, 0]),
      /needs 2 rows of 2 moments, got 2/,
    );
  }
});

test.run();
