// Which hosts an elastic launch uses, and when. simulation.test.ts has the whole launcher.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { Membership, type MembershipConfig } from '../../../src/jobs/launcher/membership.ts';

/** Steps are written `ready 2` or `tick`, and return the outputs other than connections in the same way. */
function openMembership(config: Partial<MembershipConfig> = {}) {
  const defaults = { hosts: 4, hostsMin: 2, hostsMax: 4, timeoutMs: undefined };
  const membership = new Membership({ ...defaults, ...config });
  const step = (nowMs: number, ...inputs: readonly string[]) =>
    inputs
      .flatMap((text) => {
        const [kind, ...words] = text.split(' ');
        const members = words.map(Number);
        const about =
          kind === 'ended' ? { blamed: members } : words.length > 0 && { member: members[0] };
        return membership.step({ kind, ...about } as never, nowMs);
      })
      .filter(({ kind }) => !['connect', 'disconnect', 'unreachable'].includes(kind))
      .map((output) =>
        'members' in output ? `${output.kind} ${output.members.join()}` : output.kind,
      )
      .join('; ');
  step(0, 'tick');
  return step;
}

test('membership: the run begins when all have answered, or after the last call', () => {
  assert.is(openMembership()(0, 'ready 3', 'ready 1', 'lost 0', 'ready 2'), 'begin 1,2,3');
  const step = openMembership();
  assert.is(step(500, 'ready 2', 'ready 1'), '');
  assert.is(step(499 + limits.lastCallMs, 'tick'), '');
  assert.is(step(500 + limits.lastCallMs, 'tick'), 'begin 1,2');
});

test('membership: a spare is used only in place of an absent host', () => {
  const config = { hosts: 3, hostsMax: 2 };
  assert.is(openMembership(config)(0, 'ready 2', 'ready 0', 'ready 1'), 'begin 0,1');
  assert.is(openMembership(config)(0, 'ready 2', 'ready 0', 'lost 1'), 'begin 0,2');
});

test('membership: a late host waits until the run has trained as long as it has loaded, and rank 0 stays', () => {
  const step = openMembership({ hosts: 3, hostsMax: 3 });
  assert.is(step(1000, 'lost 0', 'ready 1', 'ready 2'), 'begin 1,2');
  assert.is(step(5000, 'tick', 'ready 0'), '');
  assert.is(step(9000, 'loaded'), '');
  assert.is(step(16_999, 'tick'), '');
  assert.is(step(17_000, 'tick', 'tick'), 'pause 0');
  assert.is(step(18_000, 'ended', 'ready 2'), '');
  assert.is(step(18_000 + 2 * limits.lastCallMs, 'tick', 'ready 1'), 'begin 1,0,2');
});

test('membership: after a notice, a host is used again once it has been away, or has stayed for long', () => {
  const leave = () => {
    const step = openMembership({ hosts: 2, hostsMax: 2 });
    assert.is(step(0, 'ready 0', 'ready 1'), 'begin 0,1');
    assert.is(step(1000, 'notice 1', 'ended', 'ready 0', 'ready 1'), 'waiting');
    return step;
  };
  const away = leave();
  away(2000, 'lost 1');
  assert.is(away(2000 + limits.hostRetryMs, 'tick', 'ready 1'), 'begin 0,1');
  const stays = leave();
  assert.is(stays(999 + limits.noticeMs, 'alive 0', 'alive 1'), '');
  assert.is(stays(1000 + limits.noticeMs, 'tick'), 'begin 0,1');
});

test('membership: the wait for the minimum ends after the timeout, which is longer once the run has begun', () => {
  const first = openMembership({ hosts: 2, hostsMax: 2 });
  assert.is(first(limits.joinTimeoutMs - 1, 'ready 0', 'lost 1'), 'waiting');
  assert.is(first(limits.joinTimeoutMs, 'tick', 'tick'), 'timeout 1');
  for (const timeoutMs of [undefined, 5000]) {
    const step = openMembership({ hosts: 2, hostsMax: 2, timeoutMs });
    step(0, 'ready 0', 'ready 1', 'ended', 'ready 1', 'lost 0');
    const endMs = timeoutMs ?? limits.rejoinTimeoutMs;
    assert.is(step(endMs - 1, 'alive 1'), '');
    assert.is(step(endMs, 'tick'), 'timeout 0');
  }
});

test('membership: a host that is set aside is tried again ever later, and blamed hosts return one at a time', () => {
  const step = openMembership({ hosts: 3, hostsMin: 1, hostsMax: 3 });
  assert.is(step(0, 'ready 0', 'unfit 1', 'unfit 2', 'loaded'), 'begin 0');
  const { hostRetryMs } = limits;
  assert.is(step(hostRetryMs, 'tick', 'unfit 1', 'unfit 2'), '');
  assert.is(step(3 * hostRetryMs - 1, 'tick', 'ready 1'), '');
  assert.is(step(3 * hostRetryMs, 'tick', 'ready 1'), 'pause 1');
  assert.is(step(3 * hostRetryMs, 'ready 2', 'ended', 'ready 0'), 'begin 0,1,2');
  assert.is(step(3 * hostRetryMs, 'ended 1 2', 'ready 0'), 'begin 0');
  assert.is(step(7 * hostRetryMs, 'tick', 'ready 1', 'ready 2', 'loaded'), '');
  assert.is(step(11 * hostRetryMs, 'tick'), 'pause 1');
});

test.run();
