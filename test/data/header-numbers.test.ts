// Numbers in the first line of a table, and what a warning says of a decimal separator.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { inferHeader } from '../../src/data/probe/header.ts';
import { loadPlainSamples, put, startHost } from '../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

test('a count beside names is a header above fractions, or if it is long and starts at 0', () => {
  const isHeader = (first: string, cell: (n: number) => number) => {
    const names = first.split(',');
    const body = upTo(20).map((row) =>
      names.map((name, at) => (/^\d/.test(name) ? `${cell(7 * row + 3 * at)}` : `doc${row}`)),
    );
    return inferHeader([names, ...body]).header;
  };
  const [fraction, integer] = [(n: number) => n + 0.25, (n: number) => n % 5];
  for (const first of ['id,0,1,2', 'id,name,1,2,3,4', '0,1,2,3,label', ',0,1,2,3,label'])
    assert.equal([isHeader(first, fraction), isHeader(first, integer)], [true, false], first);
  assert.ok(isHeader(`gene,${upTo(8).join()}`, integer));
  assert.not(isHeader('doc3,0,1,2,3', fraction));
  assert.not(isHeader('id,0,1,3,4', fraction));
});

test('a warning about the decimal separator quotes a cell that has two readings', async () => {
  const warn = async (cells: readonly string[]) => {
    const lines = upTo(200).map((i) => `"${cells[i] ?? 1 + (i % 8)}",${i % 2}`);
    const { warnings } = await loadPlainSamples(
      host,
      [put(host, `a,y\n${lines.join('\n')}\n`)],
      {},
    );
    return warnings.filter((text) => text.includes('--decimal')).join();
  };
  assert.is(await warn(['1,5', '1.5', '2.5', 'none yet']), '');
  assert.is(await warn(['some', '5%', '1.5']), '');
  assert.match(await warn(['some', '1,500']), /in "1,500", the comma is read as a thousands sep/);
});

test.run();
