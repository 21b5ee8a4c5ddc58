// Which files of a folder are read: the same ones on disk, in a bucket, and through wildcards.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withFolder } from '../helpers/command.ts';
import type { Fault } from '../helpers/file-server.ts';
import {
  fill,
  list,
  listInBucket,
  listOnDisk,
  refused,
  type Files,
} from '../helpers/part-listings.ts';
import { captureRefusal } from '../helpers/refusal.ts';

const commit = (added: string[], removed: string[] = []) => JSON.stringify({ added, removed });
const batch = (name: string) => `v1\n{"path":"hdfs://elsewhere/${name}","action":"add"}`;
const [a, b, c] = ['part-0-tid-1-a.csv', 'part-0-tid-2-a.csv', 'part-1-tid-2-a.csv'] as const;
const own = 'part-000000-0000-perpetuum-0123456789ab.txt';
const suffixes = [
  '._COPYING_',
  '.tmp',
  '.inprogress',
  '.inprogress.5d1c',
  '.part',
  '~',
  '.a1B2c3D4',
  '.new-0123456789abcdef',
];

const cases: Readonly<Record<string, readonly [Files, read: string[], note: RegExp]>> = {
  checksums: [fill(a, b, `.${a}.crc`, `${b}.crc`, '_SUCCESS'), [a, b], /^$/],
  workbooks: [fill('part-0.xlsx', 'part-1.xlsx'), ['part-0.xlsx', 'part-1.xlsx'], /^$/],
  leftovers: [fill(a, ...suffixes.map((suffix) => a + suffix)), [a], /^skipping temporary files/],
  'the open file of a stream': [fill(a, `${b}.inprogress`), [a], /^skipping temporary files/],
  'a part that was set aside': [fill(a, `${b}.bak`), [a], /^skipping temporary files/],
  'a staging folder': [
    fill(a, `_temporary/0/${b}`, '_SUCCESS'),
    [a],
    /is unfinished: .*_temporary/,
  ],
  'a failed job': [
    { ...fill(a, b, '_started_1', '_started_2'), _committed_2: commit([b]) },
    [b],
    /_started_1 has no commit/,
  ],
  'a repeated task': [
    { ...fill(a, b, c), _committed_2: commit([b]) },
    [a, b],
    /^skipping uncommitted/,
  ],
  'an overwrite': [
    { ...fill(a, b), _committed_1: commit([a]), _committed_2: commit([b], [a]) },
    [b],
    /^skipping/,
  ],
  'a stream': [
    {
      ...fill(a, b, c),
      '_spark_metadata/8': batch(c),
      '_spark_metadata/9.compact': batch(a),
      '_spark_metadata/10': batch(b),
    },
    [a, b],
    /^skipping uncommitted/,
  ],
  'predictions without _SUCCESS': [fill(own), [own], /is unfinished: .*no _SUCCESS/],
};

for (const [name, [files, read, note]] of Object.entries(cases)) {
  test(`folders, prefixes and wildcards give the same parts: ${name}`, async () => {
    for (const listIn of [listOnDisk, listInBucket]) {
      for (const pattern of ['', '*', 'part-*', '**/part-*']) {
        const { names, notes } = await listIn(files, pattern);
        assert.equal(names, read, `${listIn.name} ${pattern}`);
        assert.match(notes, note, `${listIn.name} ${pattern}: ${notes}`);
      }
    }
  });
}

const losses: Readonly<Record<string, readonly [Files, patterns: string[], lost: string]>> = {
  'a lost part': [{ ...fill(a), _committed_1: commit([a, c]) }, ['', '*', 'part-*', '**/*.csv'], c],
  'a lost part of a partition': [
    { ...fill(`day=1/${a}`), 'day=2/_committed_2': commit([c]) },
    [''],
    c,
  ],
  'a lost part of a matched folder': [
    { ...fill(`day=1/${a}`), 'day=1/_committed_1': commit([a, c]) },
    ['', 'day=*', 'day=*/*.csv'],
    c,
  ],
  'a lost part of a stream': [
    { ...fill(a), '_spark_metadata/0': batch(a), '_spark_metadata/1': batch(c) },
    ['', 'part-*'],
    c,
  ],
  'an incomplete copy': [fill(a, `${c}._COPYING_`, '_SUCCESS'), ['', '*', 'part-*.csv'], c],
  'an interrupted commit': [fill(a, `_temporary/0/${c}`), [''], '_temporary'],
};

for (const [name, [files, patterns, lost]] of Object.entries(losses)) {
  test(`rows that are known to be missing are an error, unless they are not asked for: ${name}`, async () => {
    for (const listIn of [listOnDisk, listInBucket]) {
      for (const pattern of patterns) {
        const refusal = await captureRefusal(() => listIn(files, pattern));
        assert.match(
          refusal,
          new RegExp(`^ERR_DATA .*${lost}`),
          `${listIn.name} ${pattern}: ${refusal}`,
        );
      }
      assert.equal((await listIn(files, '**/part-0-*.csv')).names, [a]);
    }
  });
}

test('a link to a part that is gone is an error', async () => {
  const files: Files = { ...fill(a, '_SUCCESS'), [b]: refused };
  assert.match(await captureRefusal(() => listOnDisk(files, '')), new RegExp(`^ERR_DATA .*${b}`));
});

test('a folder without a finished part, or from a killed predict, is refused', async () => {
  for (const files of [
    fill(`_temporary/0/${a}`),
    fill(a, '_started_1'),
    fill(`${a}._COPYING_`),
    fill(own, '_started-perpetuum-0123456789ab'),
  ]) {
    for (const listIn of [listOnDisk, listInBucket])
      assert.match(
        await listIn(files, '').then(JSON.stringify, String),
        /^SystemError: .* is unfinished/,
      );
  }
});

test('files that are asked for by name are read', async () => {
  assert.equal(await list(['a.csv.tmp']), { names: ['a.csv.tmp'], notes: '' });
  assert.equal(await list(['a.csv', 'b.tmp']), { names: ['a.csv', 'b.tmp'], notes: '' });
});

test('a job keeps its list while the folder grows', () =>
  withFolder(async (folder) => {
    const sources = { fileLists: new Map() };
    for (const name of [a, b]) {
      writeFileSync(join(folder, name), 'a,y\n1,u\n');
      assert.equal((await list([folder], sources)).names, [a]);
    }
  }));

test('a version 1 listing is continued by its last key, and refused if that is ignored', async () => {
  const answer =
    (hasMarkers: boolean): Fault =>
    (_, response) => {
      const query = new URLSearchParams(response.req.url!.split('?')[1]);
      const after = (hasMarkers && query.get('marker')) || '';
      const keys = [a, b, c]
        .map((name) => `t/${name}`)
        .filter((key) => key > after && key.startsWith(query.get('prefix')!));
      const page = keys
        .slice(0, 1)
        .map((key) => `<Contents><Key>${key}</Key><Size>9</Size></Contents>`);
      response.end(
        `<ListBucketResult><IsTruncated>${keys.length > 1}</IsTruncated>${page.join('')}</ListBucketResult>`,
      );
      return true;
    };
  assert.equal((await listInBucket({}, '', answer(true))).names, [a, b, c]);
  assert.match(
    await listInBucket({}, '', answer(false)).then(JSON.stringify, String),
    /listing is truncated/,
  );
});

test.run();
