// Fuzzes scheduled programs on simulated hosts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fuzzScheduled } from '../../helpers/scheduled-fuzz.ts';
import { fuzz } from '../../helpers/fuzz.ts';

test('simulated scheduled runs: partials arrive once and in order, with bit-identical results', () => {
  const total = { pulls: 0, finished: 0, faults: 0 };
  const seeds = fuzz({ seeds: 100 }, (seed) => {
    const { findings, pulls, finished, faults, last } = fuzzScheduled(seed);
    total.pulls += pulls;
    total.finished += finished;
    total.faults += faults;
    if (findings.length > 0) assert.unreachable([...last(), ...findings].join('\n'));
  });
  if (seeds < 100) return;
  assert.ok(total.pulls > 4 * seeds, `partials are checked: ${total.pulls} clocks`);
  assert.ok(total.finished > 2 * seeds, `hosts finish: ${total.finished}`);
  assert.ok(total.faults > seeds / 10, `hosts end with a fault: ${total.faults}`);
});

/** Seeds that have found something, and what. */
const regressionSeeds = [
  [3782, 'a fault after a host has finished does not fail its run'],
  [9152, 'a host that freezes while aborting still reports its error'],
] as const;
for (const [seed, what] of regressionSeeds) {
  test(what, () => assert.equal(fuzzScheduled(seed).findings, []));
}

test.run();
