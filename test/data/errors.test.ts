// Every violation names file, line and column of the first offending token, the rule and the text, for any chunks,
// threads and compression.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import type { LoaderPool } from '../../src/data/loader-pool.ts';
import { idxFile } from '../helpers/data-oracle.ts';
import { ARRAY, libsvm, MTX, ratings, samples } from '../helpers/data-violations.ts';
import {
  captureLoadError,
  gzipMembers,
  put,
  loadPlainRatings,
  loadPlainSamples,
  startHost,
  withChunks,
} from '../helpers/loading.ts';
import { longTest, some } from '../helpers/long.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { ParseResult } from '../../src/data/tasks.ts';

const host = startHost(2);
test.after(() => host.close());

for (const [name, text, place, words, found, given = {}] of samples) {
  test(`${name}: refused at ${place}`, async () => {
    const { y, ...options } = given;
    const forms: (readonly [string, string | Uint8Array])[] = [['plain', text]];
    if (text.length > 0)
      forms.push(['gzip', gzipMembers(text, 1)], ['gzip members', gzipMembers(text, 2)]);
    for (const chunkBytes of some([7, 64, 1000, 1 << 20], 2)) {
      const small = withChunks(host, chunkBytes);
      for (const [form, content] of some(forms, 2)) {
        const paths = [put(host, content, 'bad.data')];
        if (y !== undefined) paths.push(put(host, y, 'y.data'));
        const failure = await captureLoadError(host, () => loadPlainSamples(small, paths, options));
        const which = `${form}, chunks of ${chunkBytes}: ${failure.code} ${failure.message}`;
        assert.is(failure.code, 'ERR_DATA', which);
        assert.ok(failure.message.startsWith(`bad.data:${place}: `), which);
        assert.ok(failure.message.includes(words), which);
        assert.ok(failure.message.includes(`; found ${found}`), which);
      }
    }
  });
}

for (const [name, text, place, words, found] of ratings) {
  test(`ratings: ${name}: refused at ${place}`, async () => {
    for (const chunkBytes of some([7, 1000], 1)) {
      const path = put(host, text, 'bad.data');
      const load = () =>
        loadPlainRatings(withChunks(host, chunkBytes), [path], { format: 'ratings' });
      const { code, message } = await captureLoadError(host, load);
      assert.is(code, 'ERR_DATA', message);
      assert.ok(message.startsWith(`bad.data:${place}: `), message);
      assert.ok(message.includes(words) && message.includes(`; found ${found}`), message);
    }
  });
}

test('the first of 200 errors in file order is reported, regardless of timing', async () => {
  const good = '1 1:1 2:1\n'.repeat(30);
  const path = put(host, good + '1 5:oops\n' + '1 2:1 1:1\n'.repeat(200), 'bad.data');
  for (let round = 0; round < 20; round++) {
    const failure = await captureLoadError(host, () =>
      loadPlainSamples(withChunks(host, 64), [path]),
    );
    assert.ok(failure.message.startsWith('bad.data:31:5: '), failure.message);
  }
});

test('an earlier error wins even if it is detected late, and stops the load', async () => {
  const path = put(
    host,
    '1 1:1\n'.repeat(30) + '1 5:late\n' + '1 1:early\n'.repeat(2000),
    'bad.data',
  );
  let started = 0;
  const pool: LoaderPool = {
    ...host.pool,
    chunkBytes: 64,
    async run(task) {
      started += 1;
      const result = await host.pool.run(task);
      const first = (result as ParseResult).violation?.found === 'late';
      if (first) await new Promise((resolve) => setTimeout(resolve, 30));
      return result;
    },
  };
  const { message } = await captureLoadError(host, () =>
    loadPlainSamples({ ...host, pool }, [path]),
  );
  assert.ok(message.startsWith('bad.data:31:5: '), message);
  assert.ok(started < 20, `${started} of 300 tasks were started`);
});

test('line numbers restart in each file', async () => {
  const paths = [
    put(host, '1 1:1\n'.repeat(50), 'good.data'),
    put(host, '1 1:1\n1 x\n', 'bad.data'),
  ];
  const failure = await captureLoadError(host, () => loadPlainSamples(withChunks(host, 64), paths));
  assert.ok(failure.message.startsWith('bad.data:2:3: '), failure.message);
});

test('a damaged gzip file is refused', async () => {
  const whole = gzipMembers('1 1:1 2:2\n'.repeat(5000), 1);
  const garbage = Buffer.concat([Buffer.of(0x1f, 0x8b), Buffer.from('nothing')]);
  for (const content of [whole.subarray(0, whole.length - 9), garbage]) {
    const { code, message } = await captureLoadError(host, () =>
      loadPlainSamples(host, [put(host, content, 'cut.gz')]),
    );
    assert.is(code, 'ERR_DATA');
    assert.match(
      message,
      /^cut\.gz: the compressed file is corrupt or truncated; download it again/,
    );
  }
});

longTest('an overlong line is rejected, but earlier errors take precedence', async () => {
  const long = `1 ${'1:1 '.repeat(limits.lineBytesMax / 4 + 1)}\n`.replace('1:1 1:1', '1:1 2:1');
  const line = '1'.repeat(limits.lineBytesMax + 2);
  for (const pack of [
    (text: string) => Buffer.from(text),
    (text: string) => gzipMembers(text, 1),
  ]) {
    const path = put(host, pack(`1 1:1\n1 2:2\n${line}\n1 1:1\n`), 'long.data');
    const failure = await captureLoadError(host, () => loadPlainSamples(host, [path], libsvm));
    assert.ok(
      failure.message.startsWith('long.data:3:1: a line can have at most'),
      failure.message,
    );
    const before = put(host, pack(`1 1:1\n1 x\n${long}`), 'long.data');
    const first = await captureLoadError(host, () => loadPlainSamples(host, [before], libsvm));
    assert.ok(first.message.startsWith('long.data:2:3: '), first.message);
  }
});

test('the class limit is reported at the first excess label, with any chunk size', async () => {
  const text = Array.from({ length: limits.classesMax + 5 }, (_, i) => `${i} 1:1\n`).join('');
  const path = put(host, text, 'many.data');
  for (const chunkBytes of [1000, 1 << 20]) {
    const { message } = await captureLoadError(host, () =>
      loadPlainSamples(withChunks(host, chunkBytes), [path]),
    );
    assert.ok(message.startsWith(`many.data:${limits.classesMax + 1}:1: at most 4096`), message);
  }
  const got = await loadPlainSamples(host, [path], { labels: 'number' });
  assert.is(got.rows, limits.classesMax + 5);
});

test('matrix labels with a wrong count, a wrong shape or a missing row are rejected', async () => {
  const x = put(host, `${MTX}2 2 1\n1 1 1\n`, 'x.mtx');
  const table = [
    [
      `${ARRAY}3 1\n1\n2\n3\n`,
      'y.mtx:2:1: the labels of 2 rows are a matrix of 2 rows and 1 column; found "3 1"',
    ],
    [`${ARRAY}2 1\n1\nx\n`, 'y.mtx:4:1: a label must be a number'],
    [`${MTX}2 1 1\n1 1 1\n`, 'y.mtx:2:1: every row must have a label; found "2 1 1"'],
    [`${MTX}2 1 2\n1 1 1\n1 1 2\n`, 'y.mtx:2:1: every row must have one label; row 2 has none'],
    [`${MTX}2 1 2\n1 1 1\n2 1 x\n`, 'y.mtx:4:5: '],
  ];
  for (const [text = '', wanted = ''] of table) {
    const y = put(host, text, 'y.mtx');
    const { code, message } = await captureLoadError(host, () => loadPlainSamples(host, [x, y]));
    assert.is(code, 'ERR_DATA', wanted);
    assert.ok(message.startsWith(wanted), message);
  }
});

test('image labels with a wrong count or size are rejected', async () => {
  const x = put(host, idxFile([2, 3], Buffer.alloc(6)), 'x.idx');
  const table = [
    [idxFile([3], Buffer.alloc(3)), 'y.idx:1:5: there must be a label for each of the 2 images'],
    [
      idxFile([2], Buffer.alloc(1)),
      'y.idx:1:10: the header declares 2 bytes; found the end of the file',
    ],
    [
      gzipMembers(idxFile([2], Buffer.alloc(1)), 1),
      'y.idx:1:10: the header declares 2 bytes; found the end',
    ],
    [
      gzipMembers(idxFile([2], Buffer.alloc(4)), 1),
      'y.idx:1:11: the header declares 2 bytes; found more bytes',
    ],
  ] as const;
  for (const [bytes, wanted] of table) {
    const { message } = await captureLoadError(host, () =>
      loadPlainSamples(host, [x, put(host, bytes, 'y.idx')]),
    );
    assert.ok(message.startsWith(wanted), message);
  }
});

test('errors name the unreadable file, or the invalid option and its value', async () => {
  mkdirSync(join(host.folder, 'folder'));
  const path = put(host, 'a,b,c\n1,2,3\n', 'good.csv');
  const table: readonly (readonly [string[], SamplesOptions, string, RegExp])[] = [
    [[join(host.folder, 'none')], {}, 'ERR_DATA', /^none: no such file$/],
    [[join(host.folder, 'folder')], {}, 'ERR_DATA', /^folder: a folder.*pass the data files/],
    [[], {}, 'ERR_CONFIG', /no data file/],
    [[path], { format: 'ratings' }, 'ERR_CONFIG', /samples are read from .*, got ratings/],
    [
      [path],
      { label: 'd' },
      'ERR_CONFIG',
      /--label must name columns of the data.*got "d"\nit has a, b, c/,
    ],
    [
      [path],
      { label: 'a, b' },
      'ERR_CONFIG',
      /a single column.*got "a, b": train one model per target/,
    ],
    [[path], { label: '3' }, 'ERR_CONFIG', /got "3"\nit has a, b, c/],
    [[path], { delimiter: '::' }, 'ERR_CONFIG', /one ASCII character.*got "::"/],
    [
      [put(host, '1 1:1\n'), path],
      {},
      'ERR_DATA',
      /all files must have the same format.*libsvm, this is csv/,
    ],
    [
      [path, put(host, 'a,b\n1,2\n', 'two.csv')],
      {},
      'ERR_DATA',
      /^two\.csv:1:1: the columns must be those of/,
    ],
    [[put(host, `${MTX}1 1 0\n`)], {}, 'ERR_CONFIG', /the matrix and then its labels/],
    [[put(host, idxFile([1, 1], Buffer.of(1)))], {}, 'ERR_CONFIG', /images and then labels/],
  ];
  for (const [paths, options, code, words] of table) {
    const failure = await captureLoadError(host, () => loadPlainSamples(host, paths, options));
    assert.is(failure.code, code, failure.message);
    assert.match(failure.message, words);
  }
});

test.run();
