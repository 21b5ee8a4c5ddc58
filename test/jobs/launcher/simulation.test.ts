// Whole launches on virtual time, with drawn faults at every step: see test/helpers/launch-simulation.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fuzz } from '../../helpers/fuzz.ts';
import { simulateLaunch } from '../../helpers/launch-simulation/launch.ts';

/** What the seeds must reach, so that the test cannot pass by drawing too little. */
const paths = [
  'will join at the next checkpoint',
  'the copy is incomplete; the host is set aside',
  'did not join; the host is set aside',
  'received SIGTERM',
  'the store gives no answer / restart',
  'is empty on the new rank 0',
  'takes over a lock',
  'finds the model saved',
  'sshd drops',
];

test('launch: with enough healthy hosts and restarts it saves its model once, and otherwise ends as documented', () => {
  const unreached = new Set(paths);
  let successes = 0;
  const seeds = fuzz({ seeds: 3000, quickSeeds: 500 }, (seed) => {
    const { code, findings, trace } = simulateLaunch(seed);
    const story = trace.join('\n');
    assert.equal(findings, [], story);
    for (const path of unreached) if (story.includes(path)) unreached.delete(path);
    successes += Number(code === 0);
  });
  if (seeds < 500) return;
  assert.equal([...unreached], []);
  assert.ok(successes > seeds / 2, `${successes} of ${seeds} launches succeed`);
});

test.run();
