// The session state machine: golden scenarios, and fuzzing over an unreliable channel.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { goldenFiles, runGolden } from '../../helpers/golden.ts';
import { runChannel } from '../../helpers/session-channel.ts';

import { createTextSession } from '../../helpers/session-text.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { all } from '../../helpers/long.ts';

for (const file of goldenFiles('session')) {
  test(`session: ${file.replace('.txt', '').replaceAll('-', ' ')} (golden)`, () => {
    runGolden('session', file, createTextSession());
  });
}

test('session: delivers exactly once and in order over an unreliable channel', () => {
  let [delivered, cuts] = [0, 0];
  const seeds = fuzz({ seeds: 2000, first: 0 }, (seed) => {
    const report = runChannel(seed, 30);
    assert.is(report.problem, undefined, report.problem);
    delivered += report.delivered;
    cuts += report.cuts;
  });
  assert.is(delivered, seeds * 60);
  assert.ok(cuts > seeds, `${cuts} cuts`);
});

test('session: the same seed gives the same trace', () => {
  for (const seed of [3, 17]) {
    assert.equal(runChannel(seed, 30).trace, runChannel(seed, 30).trace);
  }
});

const runs = all ? 50 : 20;
for (const canary of ['lost-ack', 'double-delivery', 'forgets-after-cut'] as const) {
  test(`session: the checker detects an injected bug (${canary})`, () => {
    const found = Array.from({ length: runs }, (_, seed) => runChannel(seed, 30, canary).problem);
    const count = found.filter((problem) => problem !== undefined).length;
    assert.ok(count >= runs / 10, `${count} of ${runs} seeds found it`);
  });
}

test.run();
