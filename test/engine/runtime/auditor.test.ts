import { assertProperty, fc } from '../../helpers/properties.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import {
  findStalenessViolation,
  countLag,
  formatViolation,
  computeLag,
} from '../../../src/engine/runtime/auditor.ts';
import { mayRead, type Policy } from '../../../src/engine/parameter-server/freshness.ts';

const bsp: Policy = { consistency: 'bsp', staleness: 0 };
const ssp2: Policy = { consistency: 'ssp', staleness: 2 };
const essp2: Policy = { consistency: 'essp', staleness: 2 };
const anything: Policy = { consistency: 'async', staleness: 0 };

const cases: readonly (readonly [string, Policy, readonly number[], number | undefined])[] = [
  ['bsp accepts writers at the clock of the reader', bsp, [7, 7, 7], undefined],
  ['bsp accepts writers that are ahead', bsp, [7, 9, 8], undefined],
  ['bsp flags a writer that is one clock behind', bsp, [7, 6, 7], 1],
  ['bsp flags a reader that misses its own last clock', bsp, [6, 7, 7], 0],
  ['ssp accepts a lag equal to the bound', ssp2, [7, 5, 5], undefined],
  ['ssp flags a lag above the bound', ssp2, [7, 5, 4], 2],
  ['ssp reports the first of several violations', ssp2, [7, 3, 4], 1],
  ['essp enforces the same bound as ssp', essp2, [7, 4, 7], 1],
  ['async accepts any lag', anything, [7, 0, 0], undefined],
];

for (const [name, policy, ledger, writer] of cases) {
  test(`auditor: ${name}`, () => {
    const breach = findStalenessViolation(policy, { worker: 0, clock: 7, ledger });
    assert.is(breach?.writer, writer);
    if (breach === undefined || writer === undefined) return;
    assert.equal(
      { ...breach },
      { worker: 0, clock: 7, required: policy === bsp ? 7 : 5, writer, seen: ledger[writer] },
    );
    const words = formatViolation(breach);
    assert.match(words, 'worker 0 at clock 7');
    assert.match(words, `${ledger[writer]} clocks of worker ${writer}`);
    assert.match(words, `promises ${breach.required}`);
  });
}

test('auditor: agrees with mayRead for any vector of clocks', async () => {
  const policy = fc.constantFrom(bsp, ssp2, essp2, anything);
  const ledgers = fc.array(fc.nat(12), { minLength: 1, maxLength: 5 });
  await assertProperty(
    fc.property(policy, fc.nat(12), ledgers, (rule, clock, ledger) => {
      const breach = findStalenessViolation(rule, { worker: 0, clock, ledger });
      assert.is(breach === undefined, mayRead(rule, clock, Math.min(...ledger)));
    }),
  );
});

test('auditor: builds a histogram of read lags, capped at lagsMax', () => {
  assert.is(computeLag(5, 5), 0);
  assert.is(computeLag(5, 3), 2);
  assert.is(computeLag(5, 8), 0, 'others may be ahead');
  assert.is(computeLag(1000, 0), 1000);
  assert.is(computeLag(1e9, 0), limits.lagsMax);
  const lags: number[] = [];
  for (const lag of [0, 2, 0, 40]) countLag(lags, lag);
  assert.is(lags.length, 41);
  assert.equal([lags[0], lags[1], lags[2], lags[40]], [2, 0, 1, 1]);
});

test.run();
