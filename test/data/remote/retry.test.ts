// The retry policy for failed requests.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { createRetryPolicy } from '../../../src/data/remote/retry.ts';

/** Pauses until it is given up, where each attempt fails at once. */
function pauses(retryAfterMs?: number, jitter = 0): number[] {
  const patience = createRetryPolicy(limits);
  const all: number[] = [];
  for (let nowMs = 1000; all.length < 100;) {
    const pauseMs = patience.nextDelay({ nowMs, jitter, retryAfterMs });
    if (pauseMs === undefined) break;
    all.push(pauseMs);
    nowMs += pauseMs;
  }
  return all;
}

test('retry: backoff grows exponentially to a cap, then gives up', () => {
  const all = pauses();
  assert.equal(all.slice(0, 7), [200, 400, 800, 1600, 3200, 6400, 10_000]);
  const totalMs = all.reduce((sum, ms) => sum + ms, 0);
  assert.ok(totalMs <= 60_000 && totalMs > 50_000, `${totalMs} ms`);
  assert.equal(pauses(undefined, 0.5).slice(0, 2), [150, 300], 'chance shortens them');
});

test('retry: Retry-After is honored within the time budget', () => {
  assert.equal(pauses(20_000), [20_000, 20_000, 20_000]);
  assert.equal(pauses(3_600_000), [], 'nobody waits for an hour');
});

test('retry: backoff resets only after substantial progress', () => {
  const patience = createRetryPolicy(limits);
  const fail = (nowMs: number) => patience.nextDelay({ nowMs, jitter: 0 });
  assert.is(fail(0), 200);
  patience.onBytes(1000);
  assert.is(fail(1000), 400);
  patience.onBytes(limits.remoteProgressBytes);
  assert.is(fail(100_000), 200);
  assert.is(fail(100_200), 400);
});

test.run();
