// Columns far from zero on the command line: in each format of files, on several hosts, and on disk.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { listOffsets, type WithOffsets } from '../../src/data/offsets/saved.ts';
import { perpetuum, withFolder } from '../helpers/command.ts';

const BASE = 1.7e12;
const { below } = createPrng(4);
const steps = Array.from({ length: 100 }, (_, i) => (i < 21 ? i : below(21)) - 10);
const rows = steps.map((step) => [below(8) / 8, BASE + step, Number(step > 0)] as const);
const labels = rows.map((row) => String(row[2]));

function writeNpy(values: readonly number[], shape: string): Buffer {
  const head = `{'descr': '<f8', 'fortran_order': False, 'shape': ${shape}, }`.padEnd(117) + '\n';
  const begin = Buffer.from(`\x93NUMPY\x01\x00\x76\x00${head}`, 'latin1');
  return Buffer.concat([begin, Buffer.from(Float64Array.from(values).buffer)]);
}

const lines = rows.map((row) => row.join(','));
const entries = rows.map(([noise, level, label]) => `${label} 1:${noise} 2:${level}`);
const files = {
  'named.csv': ['noise,level,label', ...lines].join('\n'),
  'plain.csv': lines.join('\n'),
  'rows.svm': entries.join('\n'),
  'absent.svm': '0 3:1 1:0.5\n1 2:1700000000005 1:0.5\n',
  'X.npy': writeNpy(
    rows.flatMap(([noise, level]) => [noise, level]),
    '(100, 2)',
  ),
  'y.npy': writeNpy(labels.map(Number), '(100,)'),
  'X.mtx': ['%%MatrixMarket matrix array real general', '100 1', ...rows.map((row) => row[1])].join(
    '\n',
  ),
};

type Run = (line: string) => Promise<{ readonly out: string; readonly err: string }>;

const withFiles = (body: (run: Run, folder: string) => Promise<void>) => () =>
  withFolder((folder) => {
    for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
    return body(async (line) => {
      const ended = await perpetuum(line.split(' '), folder);
      assert.is(ended.code, 0, `${line}: ${ended.err}`);
      return ended;
    }, folder);
  });

const readCard = (folder: string) =>
  JSON.parse(readFileSync(join(folder, 'm/model.json'), 'utf8')) as {
    format: number;
    modelHash: string;
    facts: WithOffsets;
  };

const outputLines = ({ out }: { readonly out: string }) => out.trimEnd().split('\n');

for (const data of ['named.csv', 'plain.csv', 'rows.svm', 'X.npy y.npy']) {
  test(
    `${data}: a column with a large offset is usable for training`,
    withFiles(async (run, folder) => {
      await run(`train logistic ${data} --lambda 1e-4 --threads 1 --out m --quiet`);
      const { format, facts } = readCard(folder);
      assert.equal([format, listOffsets(facts)], [4, [{ column: 1, offset: BASE }]]);
      assert.equal(outputLines(await run(`predict m ${data}`)), labels);
      if (data === 'rows.svm')
        assert.equal(outputLines(await run('predict m absent.svm')), ['0', '1']);
    }),
  );
}

test(
  'distributed and out-of-core runs match the single-host model',
  withFiles(async (run, folder) => {
    const train =
      'train boosting named.csv --n-estimators 3 --early-stopping=auto --partitions 2 --threads 1 --out m --quiet';
    const hashes = new Set<string>();
    for (const line of [train, `launch --local 2 -- ${train}`, `${train} --spill .`]) {
      await run(line);
      assert.equal(listOffsets(readCard(folder).facts), [{ column: 1, offset: BASE }]);
      hashes.add(readCard(folder).modelHash);
    }
    assert.is(hashes.size, 1);
  }),
);

test(
  'reconstructed rows keep their precision',
  withFiles(async (run) => {
    await run('train pca plain.csv --n-components 3 --threads 1 --out m --quiet');
    await run('predict m plain.csv --as csv --out codes.csv');
    const restored = outputLines(await run('predict m codes.csv --inverse --as csv')).slice(1);
    assert.equal(
      restored.map((line) => Math.round(Number(line.split(',').at(-2)))),
      rows.map((row) => row[1]),
    );
  }),
);

test(
  'Matrix Market input gets no offsets, and warns about precision loss',
  withFiles(async (run) => {
    const { out, err } = await run('train kmeans X.mtx --n-clusters 1 --threads 1');
    assert.match(out + err, /X\.mtx: column \d .*32-bit/);
  }),
);

test.run();
