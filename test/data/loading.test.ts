// Properties of a load besides its values: test sets that match their training set, abort, progress, a free event
// loop, memory.
import { existsSync, readFileSync } from 'node:fs';
import { createHistogram } from 'node:perf_hooks';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { loadSamples } from '../../src/data/load-samples.ts';
import { idxFile } from '../helpers/data-oracle.ts';
import {
  captureLoadError,
  gzipMembers,
  put,
  loadPlainRatings,
  loadPlainSamples,
  startHost,
  withChunks,
} from '../helpers/loading.ts';

const host = startHost(2);
test.after(() => host.close());

const big = '1 1:0.25 7:3 19:0.125\n-1 2:1 3:1 4:-0.5\n'.repeat(60_000);

test('a libsvm test set uses the training index base, columns and classes', async () => {
  const train = await loadPlainSamples(host, [put(host, '+1 1:1 3:1\n-1 2:1\n')]);
  const test = put(host, '-1 1:5 2:6 4:7 9:8\n1 3:1\n3 4:4\n');
  const got = await loadPlainSamples(withChunks(host, 7), [test], { like: train });
  assert.equal(got.data, [
    { label: '-1', values: [0, 5, 1, 6] },
    { label: '1', values: [2, 1] },
    { label: null, values: [] },
  ]);
  assert.equal([got.columns, got.base, got.classes], [3, 1, ['-1', '1']]);
  assert.equal(got.warnings, [
    "dropped 3 entries beyond the training set's 3 columns",
    'labels not in the training set: 3',
  ]);
  const low = await captureLoadError(host, () =>
    loadPlainSamples(host, [put(host, '1 0:1\n', 'low')], { like: train }),
  );
  assert.match(low.message, /^low:1:3: indices start at 1, as in the training data/);
});

test('in-memory text loads like a file, without reading its path', async () => {
  const text = 'age,city,y\n34,"{ Bad, Aussee }",no\n,PK,yes\n51,Oslo,no\n';
  const shared = new SharedArrayBuffer(Buffer.byteLength(text));
  new Uint8Array(shared).set(Buffer.from(text));
  const given = new Map([[host.folder, shared]]);
  const asked = { format: 'csv', delimiter: ',', header: true } as const;
  const expected = await loadPlainSamples(host, [put(host, text)], asked);
  for (const chunk of [7, 1 << 20]) {
    const got = await loadPlainSamples(withChunks(host, chunk), [host.folder], { ...asked, given });
    assert.equal(got.data, expected.data);
    assert.equal(got.columnNames, expected.columnNames);
  }
});

test('tabular pixels are scaled like the training images', async () => {
  const load = (path: string, like?: Samples) => {
    return loadSamples([path], like === undefined ? {} : { like }, host);
  };
  const pixels = put(host, '0,255,a\n128,7,b\n9,0,a\n', 'pixels.csv');
  const table = await load(pixels);
  assert.equal([table.storage, table.scale], ['u8', 1]);
  const images = { ...table, scale: 1 / 255 };
  assert.is((await load(pixels, images)).scale, 1 / 255);
  // Fractions are from 0 to 1 already.
  const shares = put(host, '0,0.5,a\n0.25,1,b\n', 'shares.csv');
  assert.is((await load(shares, images)).scale, 1);
});

test('a test set inherits 0-based indexing from the training set', async () => {
  const train = await loadPlainSamples(host, [put(host, '1 0:1 5:1\n-1 2:1\n')]);
  const got = await loadPlainSamples(host, [put(host, '1 1:5\n')], { like: train });
  assert.equal([got.data[0]?.values, got.columns, got.base], [[1, 5], 6, 0]);
});

test('a CSV test set uses the training storage and classes, and may lack labels', async () => {
  const train = await loadPlainSamples(host, [put(host, '0.5,2,x\n3,4,y\n')]);
  const got = await loadPlainSamples(host, [put(host, '1,2,y\n3,4,new\n')], { like: train });
  assert.is(got.storage, 'f32');
  assert.equal(
    got.data.map(({ label }) => label),
    ['y', null],
  );
  const more = await loadPlainSamples(host, [put(host, '1,2,9,y\n')], { like: train });
  assert.equal(more.data, [{ label: 'y', values: [1, 2] }]);
  assert.match(more.notes?.[0] ?? '', /1 more column than the training data had: ignored/);
  const bare = await loadPlainSamples(host, [put(host, '1,2\n3,4\n', 'bare')], { like: train });
  assert.equal(bare.data, [
    { label: null, values: [1, 2] },
    { label: null, values: [3, 4] },
  ]);
  const few = await captureLoadError(host, () =>
    loadPlainSamples(host, [put(host, '1\n', 'few')], { like: train }),
  );
  assert.match(few.message, /^few:1:1: the model was trained on 3 columns.*; found 1 column/);
  const other = await captureLoadError(host, () =>
    loadPlainSamples(host, [put(host, '1 1:1\n', 'o')], { like: train }),
  );
  assert.match(other.message, /^o: the training data is dense, this file is sparse/);
});

test('test ratings of unknown users and items are kept with negative indices', async () => {
  const train = await loadPlainRatings(host, [put(host, '5 10 1\n7 12 2\n')]);
  const got = await loadPlainRatings(host, [put(host, '6 11 3\n4 12 4\n8 13 5\n7 99 1\n')], {
    like: train,
  });
  const rows = got.data.map((row) => row.map((cell) => Math.max(-1, cell)));
  assert.equal(rows, [
    [1, 1, 3],
    [-1, 2, 4],
    [-1, -1, 5],
    [2, -1, 1],
  ]);
  assert.equal([got.users, got.items, got.userBase, got.itemBase], [3, 3, 5, 10]);
  assert.is(got.warnings.length, 1);
});

test('test images and matrices use the training classes and columns', async () => {
  const image = (pixels: number[]) =>
    put(host, idxFile([pixels.length, 1, 1], Buffer.from(pixels)));
  const label = (labels: number[]) => put(host, idxFile([labels.length], Buffer.from(labels)));
  const train = await loadPlainSamples(host, [image([1, 2]), label([3, 7])]);
  const got = await loadPlainSamples(host, [image([5, 6, 7]), label([7, 3, 4])], { like: train });
  assert.equal(
    got.data.map((row) => row.label),
    ['7', '3', null],
  );
  const x = '%%MatrixMarket matrix coordinate real general\n2 4 3\n1 1 1\n1 4 2\n2 2 3\n';
  const sparse = await loadPlainSamples(host, [put(host, '1 1:1 2:1\n2 3:1\n')]);
  const matrix = await loadPlainSamples(host, [put(host, x)], { like: sparse });
  assert.equal(matrix.data, [
    { label: null, values: [0, 1] },
    { label: null, values: [1, 3] },
  ]);
  assert.equal([matrix.columns, matrix.warnings.length], [3, 2]);
});

test('the format is detected from content, not file name, and can be overridden', async () => {
  const detected = async (text: string, name: string) =>
    (await loadPlainSamples(host, [put(host, text, name)])).format;
  assert.is(await detected('1 1:1\n', 'a.csv'), 'libsvm');
  assert.is(await detected('1,2,3\n', 'a.svm'), 'csv');
  assert.is(await detected('1\n2 5:1\n', 'b.txt'), 'libsvm');
  const path = put(host, '1 2 3\n4 5 6\n');
  assert.is((await loadPlainSamples(host, [path], { format: 'csv' })).columns, 2);
  assert.is(
    (await captureLoadError(host, () => loadPlainSamples(host, [path], { format: 'libsvm' }))).code,
    'ERR_DATA',
  );
});

test('abort: a load ends with ERR_ABORTED and the pool stays usable', async () => {
  const plain = put(host, big);
  const paths = [plain, put(host, gzipMembers(big, 3))];
  for (const path of paths) {
    const controller = new AbortController();
    const load = captureLoadError(host, () =>
      loadPlainSamples(withChunks(host, 1000), [path], { signal: controller.signal }),
    );
    setTimeout(() => controller.abort(), 5);
    assert.is((await load).code, 'ERR_ABORTED');
  }
  const early = await captureLoadError(host, () =>
    loadPlainSamples(host, paths, { signal: AbortSignal.abort() }),
  );
  assert.is(early.code, 'ERR_ABORTED');
  const after = await loadPlainSamples(host, [plain]);
  assert.is(after.rows, 120_000);
});

test('progress increases up to the uncompressed size', async () => {
  for (const bytes of [Buffer.from(big), gzipMembers(big, 2)]) {
    const reports: (readonly [number, number])[] = [];
    const onProgress = (done: number, total: number) => reports.push([done, total]);
    await loadPlainSamples(withChunks(host, 20_000), [put(host, bytes)], { onProgress });
    assert.equal(reports.at(-1), [big.length, big.length]);
    assert.ok(reports.every(([done], i) => i === 0 || done > (reports[i - 1]?.[0] ?? 0)));
  }
});

test('progress does not count the chunks that are sampled for the spill policy', async () => {
  const reports: number[] = [];
  // Waits for the timer that reports progress.
  const choose = async () => {
    await new Promise((resolve) => setTimeout(resolve, 250));
    assert.equal(reports, [0]);
    return undefined;
  };
  const options = {
    onProgress: (done: number) => reports.push(done),
    spillPolicy: { minBytes: 0, choose },
  };
  await loadPlainSamples(host, [put(host, big)], options);
  assert.is(reports.at(-1), big.length);
});

/** Elapsed time, without the time in which this thread has waited for a processor. Only Linux reports that. */
function readUncontendedNs(): number {
  const path = '/proc/thread-self/schedstat';
  const waitedNs = existsSync(path) ? Number(readFileSync(path, 'latin1').split(' ')[1]) : 0;
  return Math.round(1e6 * performance.now()) - waitedNs;
}

test('event loop p99 delay stays below 20 ms while 5 MB load in 2000 tasks', async () => {
  const path = put(host, big);
  const lag = createHistogram();
  const mark = host.arena.mark();
  let lastNs = readUncontendedNs();
  const timer = setInterval(() => {
    const nowNs = readUncontendedNs();
    lag.record(Math.max(1, nowNs - lastNs));
    lastNs = nowNs;
  }, 1);
  await loadSamples([path], {}, withChunks(host, 2500)).finally(() => clearInterval(timer));
  host.arena.release(mark);
  assert.ok(lag.percentile(99) / 1e6 < 20, `p99 ${lag.percentile(99) / 1e6} ms`);
});

test('memory: the arena grows by the size of the blocks', async () => {
  const mark = host.arena.mark();
  const { rows, nonzeros } = await loadSamples([put(host, big)], {}, host);
  const bytes = host.arena.mark() - mark;
  host.arena.release(mark);
  const wanted = rows * 8 + nonzeros * 8;
  assert.ok(bytes <= wanted * 1.01, `${bytes} for ${wanted}`);
});

test('running out of memory fails the load with advice', async () => {
  const header = '%%MatrixMarket matrix array real general\n100000000 100 \n1\n';
  const y = put(host, '%%MatrixMarket matrix array real general\n100000000 1\n1\n');
  const counts = '%%MatrixMarket matrix coordinate real general\n90000000 1 0\n';
  for (const text of [header, counts]) {
    const mark = host.arena.mark();
    host.arena.allocate(600 * 2 ** 20);
    const { code, message } = await captureLoadError(host, () =>
      loadPlainSamples(host, [put(host, text), y]),
    );
    host.arena.release(mark);
    assert.ok(code === 'ERR_LIMIT' || code === 'ERR_DATA', message);
    if (code === 'ERR_LIMIT') assert.match(message, /memory is full.*use less data/);
  }
});

test.run();
