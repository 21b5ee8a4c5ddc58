// Every option finds its column by the one rule of src/base/column-names.ts.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findColumn, formatColumnArgument } from '../../../src/base/column-names.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  crossValScore,
  load,
  readTable,
  Ridge,
  train,
  XGBRegressor,
} from '../../../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'column-names-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const prng = createPrng(3);
const names = ['Price', 'Floor  Area', 'BASE', 'Weight', 'Shop', 'Age'];
const cells = Array.from({ length: 60 }, () => names.map(() => 1 + prng.below(9)));
const rows = cells.map((row) => Object.fromEntries(row.map((cell, at) => [names[at], cell])));
const put = (name: string, lines: readonly (readonly unknown[])[]) => {
  writeFileSync(join(folder, name), lines.join('\n'));
  return join(folder, name);
};

type Spell = (at: number) => string;
const asWritten: Spell = (at) => names[at]!;
const folded: Spell = (at) => names[at]!.toLowerCase().replace('  ', ' ');

const fast = { threads: 1, nEstimators: 3 };

async function trainOnFile(data: string, spell: Spell, options: object) {
  const out = mkdtempSync(join(folder, 'model-'));
  const { threads, ...others } = fast;
  const common = { model: 'boosting', data, out, threads, label: spell(0) } as const;
  await train({ ...common, options: { ...others, task: 'regression', ...options } });
  return load<Awaited<ReturnType<XGBRegressor['fit']>>>(out);
}

test('weights and margins of a file are found in any case, and by their number in the file', async () => {
  const roles = (spell: Spell) => ({ baseMargin: spell(2), sampleWeight: spell(3) });
  const predict = async (spell: Spell) =>
    (await trainOnFile(put('named.csv', [names, ...cells]), spell, roles(spell))).predict(rows);
  const expected = await predict(asWritten);
  assert.equal(await predict(folded), expected);
  assert.equal(await predict(String), expected);
  const unnamed = await trainOnFile(put('unnamed.csv', cells), String, roles(String));
  assert.equal(await unnamed.predict(cells.map((row) => row.slice(1))), expected);
});

test('the library finds targets, roles and constraints in any case, in every kind of table', async () => {
  const columns = Object.fromEntries(names.map((name, at) => [name, cells.map((row) => row[at])]));
  const table = await readTable(put('table.csv', [names, ...cells]));
  const predict = async (X: typeof rows, spell: Spell) => {
    const estimator = new XGBRegressor({
      ...fast,
      monotoneConstraints: { [spell(1)]: 1 },
      interactionConstraints: [[spell(1), spell(5)]],
      baseMargin: spell(2),
      table: { categorical: [spell(4)] },
    });
    return (await estimator.fit(X, spell(0), { sampleWeight: spell(3) })).predict(rows);
  };
  const expected = await predict(rows, asWritten);
  for (const X of [rows, columns, table]) assert.equal(await predict(X as never, folded), expected);
  const score = (spell: Spell) =>
    crossValScore(new Ridge({ threads: 1, alpha: 1 }), rows, spell(0), {
      cv: 2,
      groups: spell(4),
      sampleWeight: spell(3),
    });
  assert.equal(await score(folded), await score(asWritten));
  assert.equal(table.select(folded(1)).columns, [names[1]]);
});

test('a name that is spelled exactly wins, and one that fits two columns finds none', () => {
  const columns = ['ab', 'AB', '0'].map((name, at) => ({ name, at }));
  const find = (text: string) => findColumn(columns, text, 'label');
  assert.equal(['AB', 'ab', '0', '1'].map(find), [1, 0, 2, 1]);
  assert.throws(() => find('Ab'), /must name columns/);
});

test('advice has the whole name of a column, or its number if a shell would change the name', () => {
  const long = 'How many days of paid vacation do you get, in a normal year?';
  const format = (name: string) => formatColumnArgument({ name, at: 4 });
  assert.equal(['age', long].map(format), ['age', `"${long}"`]);
  for (const name of ['', 'price in $US', '5" disk', '-x', 'last', 'a\\b', 'wow!'])
    assert.is(format(name), '4', name);
});

test.run();
