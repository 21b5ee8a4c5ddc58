// Encodings, line endings and quoting do not change the loaded
// data, wherever they first appear in a file.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { captureLoadError, put, loadPlainSamples, withChunks } from '../../helpers/loading.ts';
import {
  assertShares,
  closeShares,
  getTestHost,
  loadShares,
  reasons,
  values,
} from '../../helpers/shares.ts';
import { closeHosts, host } from '../../helpers/ways.ts';
import type { SamplesOptions } from '../../../src/data/load/sample-options.ts';
import type { LoadNote } from '../../../src/data/tasks.ts';
import { formatMessage } from '../../../src/base/message.ts';

test.after(async () => {
  await closeHosts();
  await closeShares();
});

const HEAD = 'länge,breite,art\n';
const ROWS = ['1.5,2,Kürbis', '0.25,3,Möhre', '7,-1,Kürbis', '2,2,Süßkartoffel'];
const plain = HEAD + ROWS.map((row) => `${row}\n`).join('');
/** ASCII for so long that the other characters are far behind the head of the file. */
const far = `a,b,art\n${`1,2,${'x'.repeat(200)}\n`.repeat(500)}`;

function utf16(text: string, swapped: boolean): Buffer {
  const bytes = Buffer.from(text, 'utf16le');
  return swapped ? bytes.swap16() : bytes;
}

function utf32(text: string): Buffer {
  return Buffer.from(Uint32Array.from([...text], (c) => c.codePointAt(0) ?? 0).buffer);
}

const forms: Readonly<Record<string, Uint8Array>> = {
  'UTF-8 with a BOM': Buffer.from(`\ufeff${plain}`),
  'UTF-16 with a BOM': utf16(`\ufeff${plain}`, false),
  'UTF-16BE with a BOM': utf16(`\ufeff${plain}`, true),
  'UTF-32 with a BOM': utf32(`\ufeff${plain}`),
  'decomposed accents': Buffer.from(plain.normalize('NFD')),
  'CR LF': Buffer.from(plain.replaceAll('\n', '\r\n')),
  'CR CR LF': Buffer.from(plain.replaceAll('\n', '\r\r\n')),
  'CR alone': Buffer.from(plain.replaceAll('\n', '\r')),
  'mixed line ends': Buffer.from(`${HEAD}${ROWS[0]}\r${ROWS[1]}\n${ROWS[2]}\r\n${ROWS[3]}`),
};

const loadWithNotes = async (
  content: Uint8Array | string,
  options: SamplesOptions = {},
  chunk = 1 << 20,
) => {
  const notes: LoadNote[] = [];
  const here = withChunks(host(), chunk);
  const onNote = (note: LoadNote) => void notes.push(note);
  const data = await loadPlainSamples(here, [put(here, content)], { ...options, onNote });
  return {
    data,
    notes: notes.map(({ text }) => formatMessage(text).replace(/^.*\/[^:]*/, 'FILE')),
  };
};

for (const [name, bytes] of Object.entries(forms)) {
  test(`text: ${name} loads like plain UTF-8`, async () => {
    const wanted = await loadPlainSamples(host(), [put(host(), plain)]);
    for (const content of [bytes, gzipSync(bytes)]) {
      const { data } = await loadWithNotes(content);
      assert.equal(data, wanted);
    }
  });
}

test('text: an unusual encoding or line break late in the file is handled', async () => {
  const cases: readonly (readonly [string, string | Uint8Array])[] = [
    [`${far}3,4,Möhre\n`, `${far}3,4,Möhre\n`.normalize('NFD')],
    [`${far}3,4,x\n5,6,y\n`, `${far}3,4,x\r5,6,y\r\n`],
    [`${far}3,4,"y z"\n\n5,6,x\n`, `${far}3,4,"y\nz"\n5,6,x\n`],
    [`${far}3,4,"y z"\n\n5,6,x\n`, `${far}3,4,"y\r\nz"\r\n5,6,x\n`.replaceAll('\n', '\r\n')],
  ];
  const mark = host().arena.mark();
  for (const [good, odd] of cases) {
    const wanted = await loadWithNotes(good, {}, 5000);
    for (const chunk of [5000, 1 << 20]) {
      const { data } = await loadWithNotes(odd, {}, chunk);
      assert.equal(data.data, wanted.data.data);
      assert.equal(data.classes, wanted.data.classes);
      const packed = await loadWithNotes(gzipSync(odd), {}, chunk);
      assert.equal(packed.data.data, wanted.data.data);
    }
  }
  assert.is(host().arena.mark(), mark, 'nothing is left of what was loaded twice');
});

test('text: rank 0 rewrites the text, and other hosts fetch it from there', async () => {
  const casts = [
    [1, 1],
    [1, 2, 1],
  ];
  for (const cast of casts) {
    for (const odd of [Buffer.from(plain, 'latin1'), Buffer.from(`${far}3,4,Möhre\n`, 'latin1')]) {
      const good = Buffer.from(odd.toString('latin1'));
      const whole = await loadPlainSamples(withChunks(getTestHost(), 5000), [
        put(getTestHost(), good),
      ]);
      const path = put(getTestHost(), odd);
      const shares = await loadShares(
        cast,
        () => [path],
        { encoding: 'windows-1252' },
        { chunkBytes: 5000 },
      );
      assertShares(values(shares), whole, cast, 'windows-1252');
    }
  }
});

test('text: an encoding applies unless a byte order mark overrides it', async () => {
  const encoding = 'windows-1251';
  const named = await loadWithNotes(Buffer.from(plain, 'latin1'), { encoding });
  assert.equal([named.notes, named.data.columnNames], [[], ['lдnge', 'breite']]);
  const marked = await loadWithNotes(`\ufeff${plain}`, { encoding });
  assert.equal([marked.notes, marked.data.columnNames], [[], ['länge', 'breite']]);
  const unmarked = await loadWithNotes(plain, { encoding });
  assert.equal(unmarked.data.columnNames, ['lГ¤nge', 'breite']);
  assert.is(unmarked.notes.length, 1, 'it warns that the file looks like UTF-8');
});

test('text: UTF-16 without a byte order mark must be named', async () => {
  const wanted = await loadWithNotes(plain);
  for (const encoding of ['utf-16le', 'utf-16be']) {
    const bytes = utf16(plain, encoding === 'utf-16be');
    const { message } = await captureLoadError(host(), () => loadWithNotes(bytes));
    assert.match(message, `--encoding ${encoding}`);
    assert.equal(await loadWithNotes(bytes, { encoding }), wanted);
  }
});

test('text: an explicit encoding also applies to files that need conversion', async () => {
  const encoding = 'windows-1252';
  const rows = ['Köln', 'Düren', 'Köln'].map((city) => `1,"two\nlines",${city}\n`);
  const table = await loadWithNotes(Buffer.from(`größe,note,city\n${rows.join('')}`, 'latin1'), {
    encoding,
  });
  assert.equal([table.data.columnNames[0], table.data.classes], ['größe', ['Düren', 'Köln']]);
  const texts = '__label__groß Köln\n__label__klein Düren\n'.repeat(3);
  const labelled = await loadWithNotes(Buffer.from(texts, 'latin1'), { encoding });
  assert.equal(labelled.data.classes, ['groß', 'klein']);
});

/** A head, and the line of row `i` with a class. */
const formats: Readonly<Record<string, readonly [string, (i: number, name: string) => string]>> = {
  CSV: ['a,city\n', (i, name) => `${i % 7},${name}\n`],
  'CSV with CR alone': ['a,city\r', (i, name) => `${i % 7},${name}\r`],
  JSON: ['', (i, name) => `{"a": ${i % 7}, "city": "${name}"}\n`],
  LibSVM: ['', (i, name) => `${name} 1:${i % 7} 2:1\n`],
  fastText: ['', (i, name) => `__label__${name} word${i % 7} more\n`],
  ARFF: [
    '@relation r\n@attribute a numeric\n@attribute city {Oslo,K}\n@data\n',
    (i, name) => `${i % 7},${name}\n`,
  ],
};

for (const [format, [head, write]] of Object.entries(formats)) {
  test(`text: ${format} in a code page is refused at its line, and read when named`, async () => {
    for (const at of [3, 20_011]) {
      const rows = Array.from({ length: at + 9 }, (_, i) =>
        write(i, i < at ? 'Oslo' : 'K\xf6ln\x80'),
      );
      const bytes = Buffer.from(head + rows.join(''), 'latin1');
      const line = head.split(/[\r\n]/).length + at;
      for (const content of [bytes, gzipSync(bytes)]) {
        const { code, message } = await captureLoadError(host(), () =>
          loadWithNotes(content, {}, 5000),
        );
        const rule = `^ERR_DATA file\\d+:${line}: this line is not valid UTF-8\\n.*--encoding windows-1252$`;
        assert.match(`${code} ${message}`, new RegExp(rule));
      }
      const { data, notes } = await loadWithNotes(bytes, { encoding: 'cp1252' });
      assert.equal([data.classes, notes], [['Köln€', 'Oslo'], []]);
    }
  });
}

test('text: a file in two encodings is refused, also on several hosts', async () => {
  const mixed = Buffer.concat([
    Buffer.from(`${far}1,2,Möhre\n`),
    Buffer.from('1,2,Möhre\n', 'latin1'),
  ]);
  const rule = /:503: this line is not valid UTF-8, though the text before it is/;
  assert.match((await captureLoadError(host(), () => loadWithNotes(mixed))).message, rule);
  const path = put(getTestHost(), mixed);
  const shares = await loadShares([1, 2], () => [path], {}, { chunkBytes: 5000 });
  for (const reason of await reasons(shares)) assert.match(reason, rule);
});

test('quotes: errors keep source line numbers and locate an unclosed quote', async () => {
  const fail = async (text: string) => {
    const { code, message } = await captureLoadError(host(), () => loadWithNotes(text));
    return `${code} ${message.replace(/^file\d+/, 'FILE')}`;
  };
  const broken = '1,"2",a\n3,4,"b\n\nc"\n5,6,a,9\n7,8,a\n';
  assert.match(await fail(broken), /^ERR_DATA FILE:5:7: 3 fields expected/);
  const open = await fail(`1,2,a\n3,4,"b\n${'5,6,c\n'.repeat(9)}`);
  assert.match(open, /^ERR_DATA FILE:2:5: a quoted field begins here and is not closed/);
});

test('quotes: column names may contain line breaks', async () => {
  const { data } = await loadWithNotes('"width\n(cm)","a, b",kind\r\n1,2,x\r\n3,4,y\r\n');
  assert.equal(data.columnNames, ['width (cm)', 'a, b']);
  assert.is(data.rows, 2);
});

test('quotes: an unmatched quote in TSV does not swallow later rows', async () => {
  const texts = ['"wait for me', 'free "prize', 'ok', 'call now', '"see you', '"bye'];
  const written = ['"wait for me', 'free "prize', '"ok"', '"call\nnow"', '"see you', '"bye'];
  const { data } = await loadWithNotes(written.map((text, i) => `${i}\t${text}\n`).join(''));
  assert.is(data.rows, texts.length);
  assert.equal([...data.classes].sort(), [...texts].sort());
});

test('quotes: a backslash-escaped quote equals a doubled quote', async () => {
  const read = (quote: string) => {
    const rows = Array.from({ length: 6 }, (_, i) => {
      return `"${i}${quote} pipe, ${quote}new${quote}","C:\\dir\\",${i}`;
    });
    const path = put(host(), `name,at,y\n${rows.join('\n')}\n`, 'quotes.csv');
    return loadPlainSamples(host(), [path], { table: { categorical: ['name'] } });
  };
  const got = await read('\\"');
  assert.is(got.columnNames?.[0], 'name=0" pipe, "new"');
  assert.equal(got, await read('""'));
});

test('quotes: backslash escapes are detected anywhere in the file', async () => {
  const plain = Array.from(
    { length: 400 },
    (_, i) => `"C:\\dir\\",${i % 7},"pipe ${i % 2}"\n`,
  ).join('');
  for (const [marked, doubled] of [
    ['"a",1,"5\\" pipe"', '"a",1,"5"" pipe"'],
    ['"so \\"new\\", he said",2,"pipe 1"', '"so ""new"", he said",2,"pipe 1"'],
    ['"12\\"",3,"pipe 0"', '"12""",3,"pipe 0"'],
  ]) {
    const table = (row: string) => `at,size,name\n${plain}${row}\n${plain}`;
    for (const chunk of [3000, 1 << 20]) {
      const { data } = await loadWithNotes(table(marked!), {}, chunk);
      const wanted = await loadWithNotes(table(doubled!), {}, chunk);
      assert.equal([data.classes, data.data], [wanted.data.classes, wanted.data.data], marked);
    }
  }
});

test('quotes: a multi-line field may have escaped quotes on any line', async () => {
  const others = Array.from({ length: 20 }, (_, i) => `"plain ${i % 3}",${i % 2 ? 'yes' : 'no'}\n`);
  for (const field of [
    'He said \\"go\\" now\n\nand \\"no\\" then\nso I left',
    'He said\n\\"go\\" now\nand \\"no\\", then\nleft',
    'It is\nso \\"new\\"',
  ]) {
    const table = (text: string) => `why,goes\n"${text}",yes\n${others.join('')}`;
    const options = { table: { categorical: ['why'] } };
    const { data } = await loadWithNotes(table(field), options);
    const wanted = await loadWithNotes(table(field.replaceAll('\\"', '""')), options);
    assert.is(data.rows, 21, field);
    const read = [wanted.data.columnNames, wanted.data.data];
    assert.equal([data.columnNames, data.data], read, field);
  }
});

test('quotes: a trailing backslash in a multi-line field is literal', async () => {
  const path = (from: string) => `"","${from}\nC:\\",5\n`;
  const { data } = await loadWithNotes(path('first').repeat(3) + path('last').repeat(3), {
    label: '1',
  });
  assert.equal([data.rows, data.classes], [6, ['first C:\\', 'last C:\\']]);
});

test('quotes: a trailing backslash in a quoted path does not escape the quote', async () => {
  const rows = Array.from({ length: 12 }, (_, i) => `"${'CDE'[i % 3]}:\\",${i % 2}\n`);
  const { data } = await loadWithNotes(`path,size\n${rows.join('')}`, { label: 'path' });
  assert.equal([data.rows, data.columnNames, data.classes.length], [12, ['size'], 3]);
});

test('quotes: a leading quote in TSV does not turn backslashes into escapes', async () => {
  const rows = ['ham\t"wait for me', 'spam\tC:\\"x', 'ham\tok', 'spam\tbye', 'ham\t"TV 55\\"""'];
  const { data } = await loadWithNotes(rows.map((row) => `${row}\n`).join(''));
  assert.equal(data.classes, ['"wait for me', 'C:\\"x', 'TV 55\\"', 'bye', 'ok']);
});

test('quotes: a quote inside an unquoted field is literal', async () => {
  const { data } = await loadWithNotes('1,2,"a\nb"\n3,4,5" pipe\n5,6,5" pipe\n');
  assert.equal(data.classes, ['5" pipe', 'a b']);
});

test('quotes: a TSV field may start with a quote, and quoted delimiters are literal', async () => {
  const texts = [
    '"wait for me',
    'late, then',
    '"wait "again" there',
    'said "',
    '"a ""b"" c"',
    '"ends',
  ];
  const tabs = texts.map((text, i) => `${i % 2 === 0 ? 'ham' : 'spam'}\t${text}\t${i}\n`).join('');
  const wanted = [
    '"wait for me',
    'late, then',
    '"wait "again" there',
    'said "',
    'a "b" c',
    '"ends',
  ];
  const { data } = await loadWithNotes(tabs.repeat(4), { label: '1' });
  assert.equal(data.rows, 24);
  assert.equal(data.classes, wanted.toSorted());
  const two = await loadWithNotes('kind\ttext\nx\t"two\nlines"\ny\tone\n', { label: 'text' });
  assert.equal(two.data.classes, ['one', 'two lines']);
  for (const by of [',', ';']) {
    const other = by === ',' ? ';' : ',';
    const lists = Array.from(
      { length: 30 },
      (_, i) => `${i % 7}${by}"oak${other} elm${other} ash ${i % 3}"`,
    );
    const got = await loadWithNotes(`size${by}trees\n${lists.join('\n')}\n`);
    assert.equal([got.data.columns, got.data.classes.length], [1, 3], by);
  }
  const swallowed = await captureLoadError(host(), () => loadWithNotes('1,"a\n2,b\n3,"c"\n4,d\n'));
  assert.match(swallowed.message, /:1:3: a quoted field begins here and is not closed/);
});

test.run();
