// Messages about a value in a JSON file name the line of its record.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRunCollector, findSourceLine } from '../../../src/data/convert/record-lines.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { runLine } from '../../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-record-lines-'));
test.after(() => rmSync(folder, { recursive: true }));

function refuse(text: string, line: string) {
  writeFileSync(join(folder, 'a.json'), text);
  return captureRefusal(() => runLine(folder, `train ${line} @a.json --threads 1`));
}

const records = upTo(12).map((row) => ({ a: row === 4 ? null : Math.sin(row), b: Math.cos(row) }));
const lines = records.map((record) => JSON.stringify(record));

for (const [layout, text, line] of [
  ['JSON Lines', lines.join('\n'), 5],
  ['blank lines', lines.toSpliced(2, 0, '', '').join('\n'), 7],
  ['an indented array', JSON.stringify(records, null, 2), 18],
  ['one line', JSON.stringify(records), 5],
  ['lists of cells', records.map(({ a, b }) => JSON.stringify([a, b])).join('\n'), 5],
] as const) {
  test(`json: an error names the line of the record (${layout})`, async () => {
    const place = new RegExp(`a\\.json:${line}:1: .*missing.*found no value in record 5$`);
    assert.match(await refuse(text, 'kmeans --missing error'), place);
  });
}

test('json: the line of a text in a numeric column is that of its record', async () => {
  const text = records.map(({ b }) => JSON.stringify({ a: 'high', b })).join('\n');
  assert.match(await refuse(`\n\n${text}`, 'kmeans --numeric a'), /a\.json:3:1: .*found "high"/);
});

test('json: runs give the line of every record, and too many give its number', () => {
  const findLines = (starts: readonly number[]) => {
    const collector = createRunCollector();
    for (const line of starts) collector.add(line);
    const recordLines = { first: 2, runs: collector.listRuns() };
    return starts.map((_, record) => findSourceLine({ recordLines }, record + 2));
  };
  const starts = upTo(5000).map((record) => Math.floor(1 + 2.5 * record));
  assert.equal(findLines(starts.slice(0, 500)), starts.slice(0, 500));
  assert.is(findLines(starts).at(-1), 5000);
});

test.run();
