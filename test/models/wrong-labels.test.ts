// Labels that a model cannot use: the message names the column, the reason for its choice, and likely alternatives.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { trainOn } from '../helpers/models.ts';
import { formatMessage } from '../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-labels-'));
test.after(() => rmSync(folder, { recursive: true }));

function writeCsv(header: string, row: (i: number) => string): string {
  const path = join(folder, 'data.csv');
  writeFileSync(path, `${header}\n${Array.from({ length: 40 }, (_, i) => `${row(i)}\n`).join('')}`);
  return path;
}

/** The notes and warnings of logistic about a table. */
async function listRemarks(data: string): Promise<string> {
  const said: string[] = [];
  await trainOn('logistic', {
    data,
    maxIter: 1,
    onEvent: (event) => 'text' in event && said.push(formatMessage(event.text)),
  });
  return said.join('\n');
}

test('logistic names a guessed target, and warns if its classes are numbers', async () => {
  const said = await listRemarks(
    writeCsv('left,vip,days', (i) => `${i % 3 === 0 ? 'yes' : 'no'},${i % 2},${i}.5`),
  );
  assert.match(said, /predicts "days", the last column.*override with --label/);
  assert.match(said, /"days": the labels are 40 numbers.*for regression/);
});

test('the warning of labels that differ only in case suggests --ignore-case', async () => {
  const said = await listRemarks(
    writeCsv('days,left', (i) => `${i % 7},${['Ham', 'ham', 'SPAM', 'spam'][i % 4]}`),
  );
  assert.match(said, '--ignore-case makes them 2');
});

/** Output of a model for classes and numbers about a table. */
async function decided(data: string): Promise<string> {
  const said: string[] = [];
  await trainOn('random-forest', {
    data,
    options: { 'n-estimators': 2 },
    onEvent: (event) => event.kind === 'facts' && said.push(formatMessage(event.text)),
  });
  return (
    said
      .join('\n')
      .split('\n')
      .find((line) => line.includes('predicts')) ?? ''
  );
}

test('forests: one line states the target, the task, and how to override them', async () => {
  const prices = await decided(writeCsv('size,price', (i) => `${i},${i * 3}.45`));
  assert.match(prices, 'predicts "price", the last column, for regression');
  assert.match(prices, 'override with --label, switch with --task classification');
  const grades = await decided(writeCsv('size,grade', (i) => `${i},${1 + (i % 5)}`));
  assert.match(grades, 'predicts "grade", the last column, as 5 classes (1, 2, 3, 4, …)');
  assert.match(grades, '--task regression');
  const times = await decided(writeCsv('size,took', (i) => `${i % 7},${i % 3}:${10 + i}:07`));
  assert.match(
    times,
    /"took", the last column, for regression, in hours; override with --label,.* --task classification/,
  );
});

test('a target that is unique in every row is flagged', async () => {
  const warnings: string[] = [];
  await trainOn('random-forest', {
    data: writeCsv('size,customer', (i) => `${i % 4},C${100 + i}`),
    options: { 'n-estimators': 2 },
    onEvent: (event) => event.kind === 'warning' && warnings.push(formatMessage(event.text)),
  });
  assert.match(warnings.join('\n'), '"customer" is unique in every row');
});

test.run();
