// Sums over the rows of all hosts have the bits of a single host's, and integers are added on all hosts at once.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { boundIntegers, sumHostRows } from '../../src/models/core/parallel/host-scan.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

// prettier-ignore
const cases = [
  ['integers', [[1, 2], [], [-7, 9]], false],
  ['fractions on one host', [[1, 2], [0.1, 0.2], [-3]], true],
  ['integers whose sum is rounded', [[2 ** 53], [1, 1], [1, 1]], true],
] as const;

for (const [name, rows, isSerial] of cases) {
  test(`row sums: three hosts add ${name} ${isSerial ? 'in turn' : 'at once'}`, async () => {
    let hasWaited = false;
    const totals = await Promise.all(
      fakeWorlds(3).map((world) => {
        const own = rows[world.rank]!;
        const integerBound = own.length * boundIntegers(own);
        return sumHostRows(world, { length: 2, integerBound }, (sums) => {
          hasWaited ||= sums[0] !== 0;
          sums[0]! += own.length;
          for (const value of own) sums[1]! += value;
        });
      }),
    );
    const all: number[] = rows.flat();
    for (const total of totals) assert.equal([...total], [all.length, all.reduce((a, b) => a + b)]);
    assert.is(hasWaited, isSerial);
  });
}

test.run();
