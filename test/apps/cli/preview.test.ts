// Predictions on a terminal: a few rows with their names and probabilities. A pipe gets a line for each row.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatPreview } from '../../../src/apps/cli/results/preview.ts';
import { createPreviewCollector } from '../../../src/jobs/predict/preview.ts';
import { built, perpetuum, startScript, withFolder } from '../../helpers/command.ts';

/** The command with a terminal as its standard output. */
async function onTerminal(args: readonly string[]): Promise<string> {
  const terminal = 'data:text/javascript,process.stdout.isTTY = true';
  return (await startScript('--import', [terminal, built('cli.js'), ...args]).ended).out;
}

test('preview: a terminal shows ten rows, and a pipe gets all of them', () =>
  withFolder(async (folder) => {
    const [table, model] = [join(folder, 'table.csv'), join(folder, 'model')];
    const rows = Array.from(
      { length: 60 },
      (_, i) => `K-${i + 100},${i},${i < 20 ? 'ja' : 'nein'}`,
    );
    writeFileSync(table, ['kunde_id,tage,weg', ...rows, ''].join('\n'));
    await perpetuum(['train', 'logistic', table, '--label', 'weg', '--out', model, '--quiet']);
    const shown = (await onTerminal(['predict', model, table])).trim().split('\n');
    assert.match(shown[0]!, /^ *kunde_id +weg +probability of ja$/);
    assert.match(shown[1]!, /^ *K-100 +ja +\d+\.\d%$/);
    assert.is(
      shown.findIndex((line) => line === ''),
      11,
    );
    assert.match(
      shown.slice(12).join(' '),
      /10 of 60 rows with the highest probability of "ja".* --as csv --out/,
    );
    const piped = await perpetuum(['predict', model, table]);
    assert.is(piped.out, 'ja\n'.repeat(20) + 'nein\n'.repeat(40));
    const asked = await onTerminal(['predict', model, table, '--as', 'csv']);
    assert.is(asked.trim().split('\n').length, 61);
    writeFileSync(table, ['kunde_id,tage,weg', 'Summe,-900,', ...rows, ''].join('\n'));
    assert.match(await onTerminal(['predict', model, table]), /probability of ja\n +K-100 /);
  }));

test('preview: shows the most probable rows across batches, numbering unnamed rows', () => {
  const chances = Float32Array.from({ length: 40 }, (_, i) => ((i * 7) % 40) / 40);
  const probabilities = Float32Array.from({ length: 80 }, (_, i) => {
    return i % 2 === 0 ? chances[i / 2]! : 1 - chances[(i - 1) / 2]!;
  });
  const classes = ['left', 'stays'];
  const glance = createPreviewCollector(3, { facts: {} });
  for (const first of [0, 10, 20, 30]) {
    const own = probabilities.slice(2 * first, 2 * first + 20);
    const best = Int32Array.from({ length: 10 }, (_, i) => (own[2 * i]! > 0.5 ? 0 : 1));
    const found = { kind: 'classes', classes, positiveIndex: 0, best, probabilities: own } as const;
    glance.add(found, undefined, { first });
  }
  // 7 i mod 40 is 39, 38 and 37.
  const rows = [18, 35, 12].map((row, i) => [
    String(row),
    'left',
    `${(97.5 - 2.5 * i).toFixed(1)}%`,
  ]);
  assert.equal(glance.end(), {
    columns: ['row', 'prediction', 'probability of left'],
    by: 'left',
    rows,
  });
});

test('preview: regression predictions stay in file order', () => {
  const glance = createPreviewCollector(2, { facts: { schema: { label: { name: 'price' } } } });
  const values = Float64Array.of(1234.5678, 3, 99);
  glance.add({ kind: 'numbers', values }, undefined, { first: 0 });
  const text = formatPreview(glance.end(), 3, 80);
  assert.match(text, /row +price\n +1 +1234\.57\n +2 +3\n\nShowing the first 2 of 3 rows\./);
});

test.run();
