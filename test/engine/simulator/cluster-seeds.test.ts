// Fuzzes the parameter server on simulated hosts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fuzz } from '../../helpers/fuzz.ts';
import { fuzzCluster } from '../../helpers/ps-fuzz.ts';

test('simulated cluster: reads respect staleness bounds, and sums are exact', () => {
  const total = { reads: 0, finished: 0, faults: 0 };
  const seeds = fuzz({ seeds: 120, quickSeeds: 100, seconds: 30 }, (seed) => {
    const { findings, reads, finished, faults, last } = fuzzCluster(seed);
    total.reads += reads;
    total.finished += finished;
    total.faults += faults;
    if (findings.length > 0) assert.unreachable([...last(), ...findings].join('\n'));
  });
  if (seeds < 100) return;
  assert.ok(total.reads > 100 * seeds, `reads are checked: ${total.reads}`);
  assert.ok(total.finished > seeds, `hosts finish: ${total.finished}`);
  assert.ok(total.faults > seeds / 10, `hosts end with a fault: ${total.faults}`);
});

test.run();
