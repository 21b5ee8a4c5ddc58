// A column that leaks the label makes a model look too good: a training warns of it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadSamples } from '../../src/data/load-samples.ts';
import { inspectJob } from '../../src/jobs/read/inspect.ts';
import { findLeakageWarnings } from '../../src/jobs/resolve/leakage.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { put, startHost } from '../helpers/loading.ts';
import type { TableOptions } from '../../src/data/load/sample-options.ts';
import { toTexts } from '../helpers/messages.ts';
import { runToCompletion } from '../../src/base/steps.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-telling-'));
test.after(() => rmSync(folder, { recursive: true }));

const host = startHost(1, 64 * 2 ** 20);
test.after(() => host.close());

/** 400 customers, a quarter of whom has left. `cellOf` fills the last column but one. */
const customers = (cellOf: (i: number, left: boolean) => string | number) => {
  const rows = Array.from({ length: 400 }, (_, i) => {
    const left = i % 4 === 0;
    return `${20 + (i % 37)},${cellOf(i, left)},${left ? 'yes' : 'no'}`;
  });
  return put(host, ['age,column,churned', ...rows, ''].join('\n'));
};
const reasons = ['price', 'moved', 'other'];

const cells = {
  categories: (i: number) => reasons[i % 3]!,
  numbers: (i: number) => (i % 23) + 0.5,
  'one number': () => 1,
  dates: (i: number) => `2026-03-${10 + (i % 19)}`,
};

for (const [kind, cellOf] of Object.entries(cells)) {
  for (const coded of [false, true]) {
    const name = `${kind}${coded ? ' for trees' : ''}`;
    const collectWarnings = async (isFilled: (i: number, left: boolean) => boolean) => {
      const path = customers((i, left) => (isFilled(i, left) ? cellOf(i) : ''));
      const data = await loadSamples([path], { coded, label: 'churned' }, host);
      return toTexts(runToCompletion(findLeakageWarnings(host.arena, data))).join();
    };

    test(`leakage: warns if a column is filled in for only one class (${name})`, async () => {
      const most = await collectWarnings((i, left) => left && i % 5 > 0);
      assert.match(most, /"column" \(80 of 80 rows are "yes"\)\. .* --drop column/);
      assert.match(
        await collectWarnings((i, left) => left || i === 1),
        '(100 of 101 rows are "yes")',
      );
      // All errors are in the first rows, which alone would clear the column.
      assert.match(
        await collectWarnings((i, left) => left || i < 5),
        '(100 of 103 rows are "yes")',
      );
    });

    test(`leakage: ignores a column filled in for both classes or too few rows (${name})`, async () => {
      assert.is(await collectWarnings((i) => i % 3 > 0), '');
      assert.is(await collectWarnings((i, left) => left || i % 9 === 1), '');
      assert.is(await collectWarnings((i, left) => left && i < 48), '');
    });
  }
}

for (const [name, words] of Object.entries({
  categories: ['left', 'active'],
  numbers: [1, 0],
  texts: ['Left us', 'Is here'],
})) {
  for (const coded of [false, true]) {
    const collectWarnings = async (isRight: (i: number) => boolean) => {
      const path = customers((i, left) => words[Number(left !== isRight(i))]!);
      const data = await loadSamples([path], { coded, label: 'churned' }, host);
      return toTexts(runToCompletion(findLeakageWarnings(host.arena, data))).join();
    };

    test(`leakage: warns if a column restates the label as ${name}${coded ? ' for trees' : ''}`, async () => {
      assert.match(
        await collectWarnings(() => true),
        /^columns that restate "churned": "column"\. .* --drop column/,
      );
      assert.match(await collectWarnings((i) => i !== 7), '"column"');
      assert.is(await collectWarnings((i) => i % 20 > 0), '');
    });
  }
}

for (const coded of [false, true]) {
  test(`leakage: detects class indices even if one equals the mean${coded ? ', for trees' : ''}`, async () => {
    const kinds = ['setosa', 'versicolor', 'virginica'];
    const rows = Array.from({ length: 150 }, (_, i) => `${(i * 7) % 31},${i % 3},${kinds[i % 3]}`);
    const path = put(host, ['width,target,species', ...rows, ''].join('\n'));
    const data = await loadSamples([path], { coded, label: 'species' }, host);
    assert.match(
      toTexts(runToCompletion(findLeakageWarnings(host.arena, data))).join(),
      ': "target"',
    );
  });
}

test('leakage: inspect gives the same warnings as train', async () => {
  const path = join(folder, 'customers.csv');
  const rows = Array.from({ length: 200 }, (_, i) => {
    const left = i % 4 === 0;
    return `${20 + (i % 37)},${left ? reasons[i % 3] : ''},${left ? 'gone' : 'here'},${left ? 'yes' : 'no'}`;
  });
  writeFileSync(path, ['age,reason,status,churned', ...rows, ''].join('\n'));
  const { signal } = new AbortController();
  const hooks = { signal, makeHost: createInlineHost, onEvent: () => undefined };
  const findWarnings = async (label: string, table: TableOptions = {}) => {
    const input = { label, table };
    const asked = { command: 'inspect', data: [path], threads: 1, input } as const;
    const done = await inspectJob(asked, hooks);
    return done.command === 'inspect' ? done.files[0]!.warnings.join('\n') : '';
  };
  for (const label of ['last', 'churned']) {
    const said = await findWarnings(label);
    assert.match(said, /columns that are filled in for only one class: "reason"/);
    assert.match(said, /columns that restate "churned": "status"/);
  }
  assert.not.match(await findWarnings('age'), 'columns that');
  // A training refuses these options for this table.
  assert.not.match(await findWarnings('churned', { tfIdf: true }), 'columns that');
});

test.run();
