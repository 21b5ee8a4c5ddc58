// Boosted trees that one worker grows node by node are the same as those that several hosts grow level by level.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-whole-'));
test.after(() => rmSync(folder, { recursive: true }));

/** Numbers, some of them missing, and categories. */
const columns = ['area', 'rooms', 'city', 'age'];
const prng = createPrng(9);
const rows = Array.from({ length: 900 }, () => {
  const [area, rooms, city, age] = [prng.below(150), prng.below(6), prng.below(7), prng.below(90)];
  const price = area * (city % 3 === 0 ? 3 : 1) + (rooms === 0 ? 90 : 10 * rooms) + prng.below(40);
  const kind = ['low', 'middle', 'high'][Math.min(2, Math.floor(price / 120))]!;
  return { cells: [area, rooms || '', `town${city}`, age].join(), price: price + 1, kind };
});

function file(label: 'price' | 'kind'): string {
  const path = join(folder, `${label}.csv`);
  const lines = rows.map((row) => `${row.cells},${row[label]}\n`);
  writeFileSync(path, `${columns.join()},${label}\n${lines.join('')}`);
  return path;
}

const cases = {
  price: [
    {},
    { 'max-leaves': 9, 'max-depth': 12 },
    { 'monotone-constraints': 'area:+,age:-', 'min-child-weight': 4 },
    { loss: 'gamma', subsample: 0.7, 'colsample-bytree': 0.6 },
  ],
  kind: [{}, { 'max-leaves': 6, 'validation-fraction': 0.2, 'early-stopping-rounds': 20 }],
};

for (const label of ['price', 'kind'] as const) {
  const data = file(label);
  for (const more of cases[label]) {
    test(`boosting: one worker grows the same trees as many (${label}, ${JSON.stringify(more)})`, async () => {
      const grow = async (options: Readonly<Record<string, string | number>>, threads = [1]) => {
        const own = { 'n-estimators': 8, ...more, ...options };
        const flags = Object.entries(own).map(([name, value]) => `--${name} ${value}`);
        const job = parseTrainJob(`boosting ${data} --no-early-stopping ${flags.join(' ')}`);
        return (await trainOnSite(job, { threads }, () => ({}))).modelHash;
      };
      assert.is(await grow({}), await grow({}, [2, 1]));
      // A group of all columns forbids no interaction.
      assert.is(await grow({}), await grow({ 'interaction-constraints': columns.join() }));
      assert.is.not(await grow({}), await grow({ 'reg-lambda': 2 }));
    });
  }
}

test.run();
