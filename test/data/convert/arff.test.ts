// ARFF: names, quotes, missing values, comments, sparse rows, and errors of lines.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAsText, openFailure } from '../../helpers/opened.ts';
import { put, loadPlainSamples } from '../../helpers/loading.ts';
import { closeHosts, host } from '../../helpers/ways.ts';

test.after(closeHosts);

const arff = { wrapping: 'arff' } as const;
const head = [
  '% Weather',
  '@RELATION weather',
  '',
  "@attribute 'wind speed' numeric",
  "@attribute \"it's\" {'very, dry', wet}",
  '@attribute note string',
  '@attribute play {yes,no}',
  '@data',
];
const names = ['', '', '', '', '', '', '', "wind speed,it's,note,play"];

test('arff: parses attribute names, quoted values, missing values and comments', async () => {
  const rows = [
    "3.5, 'very, dry','a \\'b\\'', yes",
    '% between',
    '?,wet,"?",no',
    '1e-3\twet\t?\tno, {2}',
  ];
  const { lines } = await openAsText([...head, ...rows].join('\r\n'), arff);
  const wanted = [`3.5,"very, dry",a 'b',yes`, '', ',wet,?,no', '1e-3,wet,,no'];
  assert.equal(lines, [...names, ...wanted]);
});

test('arff: omitted sparse values default to 0 or the first nominal value', async () => {
  const rows = ['{0 4, 3 no}', "{ 1 'wet' , 2 'x, 1 y' }", '{}'];
  const { lines } = await openAsText([...head, ...rows].join('\n'), arff);
  assert.equal(lines.slice(8), ['4,"very, dry",,no', '0,wet,"x, 1 y",yes', '0,"very, dry",,yes']);
});

test('arff: errors report line and column', async () => {
  const failure = (...lines: readonly string[]) =>
    openFailure([...head, ...lines].join('\n'), arff);
  for (const row of ['1,wet,a', "1,wet,'a,yes", '{9 1}', '1,wet,a,yes,1']) {
    assert.match(
      await failure('1,wet,a,yes', row),
      /^ERR_DATA FILE:10:1: a row must have 4 values/,
      row,
    );
  }
  assert.match(
    await openFailure('@relation a\n@attribute b\n', arff),
    /FILE:2:1: .*@attribute NAME TYPE/,
  );
  assert.match(await openFailure('@relation a\n@attribute b real\n', arff), /follow a line @data/);
});

test('arff: the format is detected from the first lines', async () => {
  const text = [...head, ...Array<string>(4).fill('1,wet,a,yes\n2,wet,b,no')].join('\n');
  for (const content of [text, gzipSync(text), Buffer.from(`\ufeff${text}`, 'utf16le')]) {
    const { classes, columnNames } = await loadPlainSamples(host(), [put(host(), content)]);
    assert.equal([classes, columnNames?.[0]], [['no', 'yes'], 'wind speed']);
  }
});

test.run();
