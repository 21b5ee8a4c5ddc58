import { assertProperty, fc } from '../../helpers/properties.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  mayRead,
  resolveReadPolicy,
  adaptPolicyToHosts,
  requiredClock,
  strictestPolicy,
  type Consistency,
  type Policy,
} from '../../../src/engine/parameter-server/freshness.ts';

// Reader at clock 5. Columns: policy, staleness, clocks that all must have finished.
const rules: readonly (readonly [Consistency, number, number])[] = [
  ['bsp', 0, 5],
  ['bsp', 3, 5], // bulk-synchronous is always s = 0
  ['ssp', 0, 5],
  ['ssp', 1, 4],
  ['ssp', 5, 0],
  ['ssp', 9, -4],
  ['essp', 0, 5],
  ['essp', 2, 3],
  ['async', 0, -Infinity],
  ['async', 7, -Infinity],
];

for (const [consistency, staleness, required] of rules) {
  test(`freshness: a read at clock 5 requires clock ${required} (${consistency}, s = ${staleness})`, () => {
    const policy = { consistency, staleness };
    assert.is(requiredClock(policy, 5), required);
    for (let minClock = 0; minClock <= 12; minClock++) {
      assert.is(mayRead(policy, 5, minClock), minClock >= required, `slowest at ${minClock}`);
    }
  });
}

const consistencies = ['bsp', 'ssp', 'essp', 'async'] as const;
const policies = fc.record<Policy>({
  consistency: fc.constantFrom(...consistencies),
  staleness: fc.nat(20),
});
const clocks = fc.nat(1000);

test('freshness: reads never block at clock 0 or with a single worker', async () => {
  await assertProperty(
    fc.property(policies, clocks, (policy, clock) => {
      assert.ok(mayRead(policy, 0, 0));
      assert.ok(mayRead(policy, clock, clock));
    }),
  );
});

test('freshness: an allowed read stays allowed when the slowest worker advances', async () => {
  await assertProperty(
    fc.property(policies, clocks, clocks, fc.nat(50), (policy, clock, minClock, more) => {
      if (mayRead(policy, clock, minClock)) assert.ok(mayRead(policy, clock, minClock + more));
    }),
  );
});

test('freshness: the required clock never decreases as the reader advances', async () => {
  await assertProperty(
    fc.property(policies, clocks, clocks, fc.nat(50), (policy, clock, minClock, more) => {
      if (mayRead(policy, clock + more, minClock)) assert.ok(mayRead(policy, clock, minClock));
    }),
  );
});

test('freshness: more staleness never forbids a read', async () => {
  await assertProperty(
    fc.property(policies, clocks, clocks, fc.nat(20), (policy, clock, minClock, more) => {
      const looser = { ...policy, staleness: policy.staleness + more };
      if (mayRead(policy, clock, minClock)) assert.ok(mayRead(looser, clock, minClock));
    }),
  );
});

test('freshness: the tightest policy allows a read exactly when every policy does', async () => {
  const several = fc.array(policies, { minLength: 1, maxLength: 6 });
  await assertProperty(
    fc.property(several, clocks, clocks, (all, clock, minClock) => {
      const everyone = all.every((policy) => mayRead(policy, clock, minClock));
      assert.is(mayRead(strictestPolicy(all), clock, minClock), everyone);
      assert.ok(all.includes(strictestPolicy(all)));
    }),
  );
});

test('freshness: a read at a barrier requires all earlier clocks under every policy', async () => {
  await assertProperty(
    fc.property(policies, clocks, (policy, clock) => {
      assert.is(requiredClock(resolveReadPolicy(policy, true), clock), clock);
      assert.equal(resolveReadPolicy(policy, false), policy);
    }),
  );
});

test('freshness: default staleness shrinks from 8 to 1 as hosts are added', () => {
  const of = (hosts: number) =>
    adaptPolicyToHosts({ consistency: 'essp', staleness: 1 }, hosts).staleness;
  assert.equal([2, 3, 4, 5, 9, 64].map(of), [8, 4, 2, 2, 1, 1]);
  const strict = { consistency: 'bsp', staleness: 0 } as const;
  assert.equal(adaptPolicyToHosts(strict, 2), strict);
});

test.run();
