// Inputs that are converted to tables: fastText files, number lists in a cell, and email folders.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { inspectFile } from '../../../src/data/inspect.ts';
import { loadPlainCorpus } from '../../helpers/corpus.ts';
import { put, loadPlainSamples, type PlainLoad } from '../../helpers/loading.ts';
import { closeHosts, everyWay, host } from '../../helpers/ways.ts';
import type { SamplesOptions } from '../../../src/data/load/sample-options.ts';
import { formatMessage } from '../../../src/base/message.ts';

test.after(closeHosts);

const read = (text: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host(), [put(host(), text)], options);
const listLabels = ({ data }: PlainLoad) => data.map(({ label }) => label);

test('fastText files load as word features and class labels', async () => {
  const text =
    '__label__sauce How much sugar, "please"?\n__label__oven , how hot is it\n\n' +
    '__label__sauce __label__oven sugar in a hot oven\n__label__oven hot, hot\n';
  const got = await read(text);
  assert.equal(listLabels(got), ['sauce', 'oven', 'sauce,oven', 'oven']);
  assert.equal(got.columnNames, ['text:hot', 'text:sugar']);
  const joined = await read(text.replace('sauce __label__oven', 'sauce,__label__oven'));
  assert.equal(joined, got, 'labels with a comma between');
  await everyWay(text, (at, path) => loadPlainSamples(at, [path]));
  const { columns = [], rows } = await inspectFile(put(host(), text), {}, host());
  assert.equal(
    [rows, ...columns.map(({ name, role }) => `${name} ${role}`)],
    [4, 'text feature', 'label label'],
  );
  const documents = await loadPlainCorpus(host(), [put(host(), text)], { stopWords: 'none' });
  assert.equal([documents.documents, documents.classes], [4, ['oven', 'sauce', 'sauce,oven']]);
});

test('a number list in a cell expands to columns, with any separator', async () => {
  const pixels = Array.from({ length: 12 }, (_, row) =>
    Array.from({ length: 25 }, (_, i) => (row * 7 + i * 3) % 256),
  );
  const parts = ['Training', 'PublicTest', 'PrivateTest'];
  const forms: readonly (readonly [string, (cells: readonly number[], row: number) => string])[] = [
    ['emotion,pixels,Usage', (cells, row) => `${row % 3},${cells.join(' ')},${parts[row % 3]}`],
    ['emotion;pixels', (cells, row) => `${row % 3};${cells.join(' ')}`],
    ['pixels,emotion', (cells, row) => `"[${cells.join(', ')}]",${row % 3}`],
  ];
  for (const [names, line] of forms) {
    const text = `${names}\n${pixels.map(line).join('\n')}\n`;
    const got = await read(text);
    assert.equal([got.rows, got.columns, got.columnNames[24]], [12, 25, 'pixels.24'], names);
    assert.equal(
      listLabels(got),
      pixels.map((_, row) => String(row % 3)),
      names,
    );
    assert.equal(
      got.data[3]!.values.map((x) => Math.round(x / got.scale)),
      pixels[3],
      names,
    );
  }
  const bare = await read(
    `${pixels.map((cells, row) => `${row % 3},${cells.join(' ')}`).join('\n')}\n`,
  );
  assert.equal([bare.rows, bare.columns], [12, 25]);
});

test('a sole text column is tokenized by default, and unused text options warn', async () => {
  const createNotes = (beside: string) =>
    Array.from({ length: 60 }, (_, i) => {
      const what = i % 2 === 0 ? 'the wheel is broken' : 'the door is open';
      return `${what} again ${1000 + i}${beside && `,${i % 7}`},${i % 2}\n`;
    }).join('');
  const got = await read(`note,team\n${createNotes('')}`);
  assert.equal(
    got.columnNames,
    ['broken', 'door', 'open', 'wheel'].map((word) => `note:${word}`),
  );
  assert.equal((await read(`note,days,team\n${createNotes('days')}`)).columnNames, ['days']);
  const notes: string[] = [];
  const onNote = ({ text }) => void notes.push(formatMessage(text));
  await read('u 1:2 2:1\nv 1:1\n', { table: { tfIdf: true }, onNote });
  assert.match(notes.join(), /--tf-idf has no effect: .* this is libsvm/);
});

const mail = (encoding: string, body: string, type = 'text/plain; charset=utf-8') =>
  `Received: from mx.example.org\r\n (192.0.2.1)\r\nSubject: =?utf-8?B?${Buffer.from('Grüße').toString('base64')}?=\r\n` +
  `Content-Type: ${type}\r\nContent-Transfer-Encoding: ${encoding}\r\n\r\n${body}`;

test('emails in a folder are decoded and tokenized, in any encoding', async () => {
  const folder = join(host().folder, 'mails');
  const text = 'café offer & prize';
  const base64 = Buffer.from(text).toString('base64');
  const parts =
    `--x\r\nContent-Type: text/plain\r\nContent-Transfer-Encoding: base64\r\n\r\n${base64}\r\n` +
    '--x\r\nContent-Type: text/html\r\n\r\n<b>twice</b>\r\n--x--\r\n';
  const mails = [
    mail('base64', base64),
    mail('quoted-printable', 'caf=C3=A9 of=\r\nfer & priz=65'),
    mail(
      '8bit',
      '<style>b {}</style><p class="x">caf&#233; <b>offer</b> &amp;&nbsp;prize</p>',
      'text/html',
    ),
    mail('7bit', parts, 'multipart/alternative; boundary="x"'),
  ];
  for (const [i, name] of ['ham', 'spam', 'ham', 'spam'].entries()) {
    mkdirSync(join(folder, name), { recursive: true });
    writeFileSync(join(folder, name, `${i}.eml`), mails[i]!);
  }
  const got = await loadPlainSamples(host(), [folder]);
  assert.equal(
    got.columnNames,
    ['café', 'grüße', 'offer', 'prize'].map((word) => `text:${word}`),
  );
  const documents = await loadPlainCorpus(host(), [folder], {});
  assert.equal(documents.vocabulary, ['café', 'grüße', 'offer', 'prize']);
});

test.run();
