// Samples on several hosts: each holds the rows of its partitions, all know the same statistics, and
// together they hold what one host alone does.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { gzipSync } from 'node:zlib';
import { createPrng } from '../../src/base/prng.ts';
import { idxFile } from '../helpers/data-oracle.ts';
import { ARRAY, MTX } from '../helpers/data-violations.ts';
import { gzipMembers, put, loadPlainSamples, withChunks } from '../helpers/loading.ts';
import {
  assertShares,
  clusterShapes,
  closeShares,
  getTestHost,
  loadShares,
  values,
} from '../helpers/shares.ts';
import { some } from '../helpers/long.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

test.after(closeShares);

type Content = string | Uint8Array;
const CHUNKS = some([7, 100, 1000, 1 << 20], 2);

/** Loads the files in every cast and chunk size, plain and compressed, and compares. */
async function everyCast(
  files: readonly Content[],
  options: SamplesOptions = {},
  chunkSizes: readonly number[] = CHUNKS,
): Promise<void> {
  const forms = {
    plain: files.map((file) => put(getTestHost(), file)),
    gzip: files.map((file) => put(getTestHost(), gzipMembers(file, 2))),
  };
  for (const [form, paths] of Object.entries(forms)) {
    for (const chunkBytes of chunkSizes) {
      const whole = await loadPlainSamples(withChunks(getTestHost(), chunkBytes), paths, options);
      for (const cast of clusterShapes) {
        const shares = values(await loadShares(cast, () => paths, options, { chunkBytes }));
        const what = `${form}, chunks of ${chunkBytes}, hosts of ${cast.join(' ')} threads`;
        assertShares(shares, whole, cast, what);
      }
    }
  }
}

function libsvmText(seed: number, rows: number, base: number): string {
  const prng = createPrng(seed);
  const lines = Array.from({ length: rows }, (_, row) => {
    let index = base - 1;
    // Rows at the end are longer: shares of bytes and of rows are not the same.
    const entries = Array.from({ length: prng.below(4) + (row > rows / 2 ? 4 : 0) }, () => {
      index += 1 + prng.below(5);
      return `${index}:${prng.below(100) / 8}`;
    });
    const blank = prng.below(6) === 0 ? '# a comment\n\n' : '';
    return `${blank}${prng.below(5)} ${entries.join(' ')}`;
  });
  return lines.join('\n') + '\n';
}

test('a replicated numeric table matches a single-host load', async () => {
  const rows = Array.from(
    { length: 50 },
    (_, i) => `${(i * 7) % 11},${i % 5}.5,${100 + ((i * 37) % 50)}`,
  );
  const sums = [0, 1, 2].map((at) =>
    rows.reduce((all, row) => all + Number(row.split(',')[at]), 0),
  );
  const path = put(getTestHost(), `${['a,b,price', ...rows, sums.join()].join('\n')}\n`);
  const options = { labels: 'number', whole: true } as const;
  const alone = await loadPlainSamples(getTestHost(), [path], options);
  assert.is(alone.rows, rows.length);
  for (const share of values(await loadShares([1, 1], () => [path], options))) {
    assert.equal(share, alone);
  }
  const classes = { whole: true } as const;
  const known = await loadPlainSamples(getTestHost(), [path], classes);
  for (const share of values(await loadShares([1, 1], () => [path], classes))) {
    assert.equal(share.schema, known.schema);
  }
});

test('weighted mean imputation is the same on any number of hosts', async () => {
  const rows = Array.from(
    { length: 31 },
    (_, i) => `${i % 4 ? i * i : ''},${(i % 7) + 1},${i % 2}`,
  );
  const options = { rowColumns: { weights: 'w' } };
  await everyCast([`x,w,y\n${rows.join('\n')}\n`], options, [60, 100]);
});

test('text columns get the same vocabulary and counts on any number of hosts', async () => {
  const rows = Array.from({ length: 60 }, (_, i) => `red w${i % 23} v${i >> 1} u${i},${i % 3}`);
  const text = `note,y\n${rows.join('\n')}\n`;
  const options = { table: { text: ['note'], tfIdf: true } };
  await everyCast([text], options, [100, 1 << 20]);
  const path = put(getTestHost(), text);
  const alone = await loadPlainSamples(getTestHost(), [path], options);
  for (const share of values(await loadShares([1, 1], () => [path], { ...options, whole: true }))) {
    assert.equal(share.schema, alone.schema);
  }
});

for (const base of [0, 1]) {
  test(`libsvm: shards match a single-host load (base ${base})`, async () => {
    await everyCast([libsvmText(5 + base, 61, base)]);
  });
}

test('libsvm: shards of multiple files match a single-host load', async () => {
  const files = [
    libsvmText(1, 40, 1),
    '7 1:1',
    libsvmText(2, 5, 1),
    '# nothing\n',
    libsvmText(3, 30, 0),
  ];
  await everyCast(files, { format: 'libsvm' }, [7, 100]);
});

test('libsvm: plain and compressed files can be mixed', async () => {
  const texts = [libsvmText(1, 40, 1), libsvmText(2, 25, 1), libsvmText(3, 30, 1)];
  const paths = texts.map((text, i) => put(getTestHost(), i === 1 ? gzipSync(text) : text));
  const whole = await loadPlainSamples(withChunks(getTestHost(), 50), paths);
  for (const cast of clusterShapes) {
    const shares = values(await loadShares(cast, () => paths, {}, { chunkBytes: 50 }));
    assertShares(shares, whole, cast, `hosts of ${cast.join(' ')} threads`);
  }
});

test('libsvm: loading works with fewer rows than hosts', async () => {
  for (const rows of [1, 2, 3]) {
    const text = Array.from({ length: rows }, (_, i) => `${i} ${i + 1}:1\n`).join('');
    await everyCast([text]);
  }
});

test('libsvm: a class, column or index 0 that one host sees applies to all', async () => {
  const common = '1 1:1 2:1\n-1 2:1\n'.repeat(20);
  await everyCast(
    [`${common}5 1:1\n${common}`, `${common}-1 900:1\n`, `1 0:1\n${common}`],
    {},
    [50],
  );
});

test('libsvm: sharded test data uses the training schema', async () => {
  const train = await loadPlainSamples(getTestHost(), [put(getTestHost(), '+1 1:1 3:1\n-1 2:1\n')]);
  await everyCast(['-1 1:5 2:6 4:7\n1 3:1\n3 4:4\n'.repeat(9)], { like: train }, [20]);
});

test('libsvm: sharded regression targets match a single-host load', async () => {
  await everyCast([libsvmText(8, 40, 1)], { labels: 'number' }, [64]);
});

function csvText(seed: number, rows: number, value: (row: number) => string): string {
  const prng = createPrng(seed);
  const line = (row: number) =>
    `${value(row)},${prng.below(256)},"${['a', 'b', 'c'][prng.below(3)]}"\n`;
  return 'x,y,"the label"\n' + Array.from({ length: rows }, (_, row) => line(row)).join('');
}

test('csv: u8 shards match a single-host load', async () => {
  await everyCast([csvText(1, 67, (row) => String(row % 200))]);
});

test('csv: one non-byte value switches all hosts to f32', async () => {
  for (const odd of [0, 33, 66]) {
    await everyCast([csvText(1, 67, (row) => (row === odd ? '0.5' : '7'))], {}, [40, 1 << 20]);
  }
});

test('csv: unlabeled test shards match a single-host load', async () => {
  const train = await loadPlainSamples(getTestHost(), [put(getTestHost(), '0.5,2,x\n3,4,y\n')]);
  await everyCast(['1,2\n3,4\n'.repeat(30)], { like: train }, [30]);
});

test('mtx: coordinate shards and labels match a single-host load', async () => {
  const prng = createPrng(4);
  const cells = Array.from({ length: 50 * 9 }, (_, i) => i).filter(() => prng.below(3) === 0);
  cells.sort((a, b) => ((a * 379) % 450) - ((b * 379) % 450));
  const entries = cells.map(
    (i) => `${(i % 50) + 1} ${Math.floor(i / 50) + 1} ${prng.below(9) + 1}\n`,
  );
  const X = `${MTX}50 9 ${entries.length}\n${entries.join('')}`;
  const labels = Array.from({ length: 50 }, () => `${prng.below(3)}\n`);
  await everyCast([X, `${ARRAY}50 1\n${labels.join('')}`], {}, [7, 100]);
  const order = labels.map((_, i) => i + 1).reverse();
  const y = `${MTX}50 1 50\n${order.map((row) => `${row} 1 ${row % 4}\n`).join('')}`;
  await everyCast([X, y], {}, [100]);
});

test('mtx: array shards match a single-host load', async () => {
  const prng = createPrng(6);
  const column = (n: number, of: () => string) => Array.from({ length: n }, of).join('\n') + '\n';
  for (const value of [() => String(prng.below(255)), () => String(prng.uniform())]) {
    const files = [
      `${ARRAY}43 5\n${column(43 * 5, value)}`,
      `${ARRAY}43 1\n${column(43, () => String(prng.below(2)))}`,
    ];
    await everyCast(files, {}, [100, 1 << 20]);
  }
});

test('idx: shards match a single-host load', async () => {
  for (const rows of [1, 3, 50]) {
    const prng = createPrng(rows);
    const bytes = (n: number, most: number) =>
      Uint8Array.from({ length: n }, () => prng.below(most));
    const files = [idxFile([rows, 3, 4], bytes(rows * 12, 256)), idxFile([rows], bytes(rows, 10))];
    await everyCast(files, {}, [12, 100, 1 << 20]);
  }
});

test('the requested partition count determines the rows of each host', async () => {
  const path = put(getTestHost(), '1 1:1\n'.repeat(10));
  const shares = values(await loadShares([1, 1], () => [path], { partitions: 3 }));
  assert.equal(
    shares.map(({ first, data }) => [first, data.length]),
    [
      [0, 3],
      [3, 7],
    ],
  );
});

test.run();
