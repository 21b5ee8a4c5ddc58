// Files of unknown formats are refused as such, and data errors name the assumed format.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadPlainCorpus } from '../helpers/corpus.ts';
import { captureLoadError, put, loadPlainSamples } from '../helpers/loading.ts';
import { closeHosts, host } from '../helpers/ways.ts';

test.after(closeHosts);

async function samples(content: string | Uint8Array): Promise<string> {
  const path = put(host(), content, 'data');
  const { code, message } = await captureLoadError(host(), () => loadPlainSamples(host(), [path]));
  return `${code} ${message}`;
}

const log = [
  '2024-05-01 10:11:12 INFO server started on port 8080',
  '2024-05-01 10:11:13 WARN slow query: 1250 ms, table users',
  '2024-05-01 10:11:15 INFO request GET /index.html from 10.0.0.7',
  '2024-05-01 10:11:15 ERROR cannot read',
  '2024-05-01 10:11:19 INFO shutting down (signal 15), bye',
  '2024-05-01 10:11:20 INFO closed',
];
const code = [
  'import { a, b } from "c";',
  '',
  'export function add(x, y) {',
  '  const sum = x + y;',
  '  if (sum > 3) return a(sum, 1, 2);',
  '  return b;',
  '}',
  'console.log(add(1, 2));',
];

const unknown: readonly (readonly [name: string, content: string | Uint8Array, words: RegExp])[] = [
  ['a log', log.join('\n'), /^ERR_DATA data:1:1: unknown format.*set it with --format/],
  ['source code', code.join('\n'), /^ERR_DATA data:1:1: unknown format/],
  ['LaTeX', '\\begin{tabular}{lr}\na & 1 \\\\\nb & 2 \\\\\n', /this is a LaTeX table/],
  [
    'records',
    'name: Ann\nage: 4\n\n'.repeat(5),
    /a record of several lines.*a column for each name/,
  ],
  ['an HTML page', '<!DOCTYPE html>\n<html><body>1,2,3</body></html>\n', /this is HTML or XML/],
  ['XML', '<?xml version="1.0"?>\n<a>1</a>\n', /this is HTML or XML; .*; found "<\?xml/],
  [
    'bytes',
    Buffer.from([7, 0, 3, 200, 10, 0, 9, 1, 2, 3]),
    /^ERR_DATA data:1:1: this is binary data/,
  ],
  [
    'a table with a NUL in a cell',
    `plan,y\n${'free,1\nbasic,2\n'.repeat(40)}free\0,1\n`,
    /^ERR_DATA data:82:5: NUL characters are not valid text; remove them/,
  ],
  ['nothing', '', /^ERR_DATA data:1:1: the file has no data/],
  ['blank lines', '\n \n\n', /^ERR_DATA data:1:1: the file has no rows/],
];

for (const [name, content, words] of unknown) {
  test(`non-data input is rejected immediately: ${name}`, async () => {
    assert.match(await samples(content), words);
  });
}

test('a data error states the detected format, the evidence and the override', async () => {
  const sparse = await samples('1 1:2\n2 1:3\n1 2:x\n');
  assert.match(
    sparse,
    /found "x" \(read as libsvm because 2 of its first 3 lines have index:value; override with --format/,
  );
  const dense = await samples('1,2,a\n3,4,b,5\n');
  assert.match(
    dense,
    /found .* \(read as csv because 1 of its first 2 lines have 3 fields; override with --format/,
  );
  const path = put(host(), '1,2,a\n3,4,b,5\n', 'data');
  const forced = await captureLoadError(host(), () =>
    loadPlainSamples(host(), [path], { format: 'csv' }),
  );
  assert.match(forced.message, /there are more; found "5"$/);
});

test('binary and HTML files are rejected as corpora, but log files are accepted', async () => {
  const load = (content: string | Uint8Array) =>
    loadPlainCorpus(host(), [put(host(), content, 'data')]);
  assert.is((await load(log.join('\n'))).documents, log.length);
  for (const content of ['<html><p>old rivers</p></html>\n', Buffer.from([7, 0, 3, 4, 0, 0])]) {
    const { message } = await captureLoadError(host(), () => load(content));
    assert.match(message, /^data:1:1: this is (HTML|binary data)/);
  }
  const files = [put(host(), 'old rivers\n', 'a'), put(host(), '<html><p>old rivers</html>', 'b')];
  const pages = await loadPlainCorpus(host(), files, { documents: 'files' });
  assert.equal(pages.vocabulary, ['old', 'rivers'], 'tags are no words');
  const bad = [...files, put(host(), Buffer.from([65, 66, 0, 1, 2]), 'c')];
  const { message } = await captureLoadError(host(), () =>
    loadPlainCorpus(host(), bad, { documents: 'files' }),
  );
  assert.match(message, /^c:1:1: expected a text document, found binary data/);
});

test('SQL is recognized and rejected', async () => {
  for (const start of [
    'INSERT INTO `t` (`a`, `b`) VALUES\n',
    '--\n-- PostgreSQL database dump\n--\n',
  ])
    assert.match(await samples(`${start}(1, 2),\n(3, 4);\n`), 'ERR_DATA data:1:1: this is SQL');
});

test.run();
