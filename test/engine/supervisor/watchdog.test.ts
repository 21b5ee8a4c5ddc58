import { assertProperty, fc } from '../../helpers/properties.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { activity, type Activity } from '../../../src/engine/parameter-server/control.ts';
import { Watchdog, type ActivitySample } from '../../../src/engine/supervisor/watchdog.ts';

const at = (now: Activity, steps = 1): ActivitySample => ({ now, steps });

for (const now of ['starting', 'pushing', 'folding', 'scheduling'] as const) {
  test(`watchdog: reports a stalled actor only after the timeout (${now})`, () => {
    const dog = new Watchdog(1000);
    assert.is(dog.step([at(now)], 5000), undefined);
    assert.is(dog.step([at(now)], 5999), undefined);
    assert.is(dog.step([at(now)], 6000), undefined);
    assert.equal(dog.step([at(now)], 6001), { thread: 0, now, durationMs: 1001 });
    assert.equal(dog.step([at(now)], 9000), { thread: 0, now, durationMs: 4000 });
  });
}

for (const now of ['idle', 'waitingForClocks', 'waitingForWork'] as const) {
  test(`watchdog: a waiting actor is not reported as stalled (${now})`, () => {
    const dog = new Watchdog(1000);
    for (let ms = 0; ms < 20_000; ms += 500) assert.is(dog.step([at(now)], ms), undefined);
    assert.is(dog.step([at('pushing')], 20_000), undefined, 'the time of waiting does not count');
  });
}

test('watchdog: ignores time during which the process was suspended', () => {
  const dog = new Watchdog(10_000);
  dog.step([at('pushing')], 0);
  assert.is(dog.step([at('pushing')], 60_000), undefined);
  for (let ms = 64_000; ms <= 70_000; ms += 2000) dog.step([at('pushing')], ms);
  assert.is(dog.step([at('pushing')], 70_001)?.durationMs, 10_001);
});

test('watchdog: a new step count is progress, even in the same activity', () => {
  const dog = new Watchdog(1000);
  for (let i = 0; i < 50; i++) assert.is(dog.step([at('pushing', i)], i * 900), undefined);
  assert.is(dog.step([at('pushing', 49)], 49 * 900 + 1001)?.thread, 0);
});

test('watchdog: reports the actor that has been stalled longest', () => {
  const dog = new Watchdog(100);
  dog.step([at('pushing', 1), at('pushing', 1), at('waitingForClocks')], 0);
  dog.step([at('pushing', 2), at('pushing', 1), at('waitingForClocks')], 60);
  const stuck = dog.step([at('pushing', 2), at('pushing', 1), at('waitingForClocks')], 500);
  assert.equal(stuck, { thread: 1, now: 'pushing', durationMs: 500 });
});

test('watchdog: never reports an actor that progresses within the timeout (property)', async () => {
  const names = fc.constantFrom(...(Object.keys(activity) as Activity[]));
  const moves = fc.array(fc.tuple(names, fc.integer({ min: 1, max: 100 })), { maxLength: 60 });
  await assertProperty(
    fc.property(moves, (history) => {
      const dog = new Watchdog(100);
      let nowMs = 0;
      history.forEach(([now, passedMs], steps) => {
        nowMs += passedMs;
        assert.is(dog.step([at(now, steps)], nowMs), undefined);
      });
    }),
  );
});

test.run();
