// Every commit protocol against every state of its log, on disk and in a bucket, by folder and by wildcard.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Fault } from '../helpers/file-server.ts';
import { fill, listInBucket, listOnDisk, refused, type Files } from '../helpers/part-listings.ts';

const [first, second] = ['part-0-tid-1-a.csv', 'part-0-tid-2-b.csv'] as const;
const formatBatch = (...names: string[]) =>
  ['v1', ...names.map((name) => JSON.stringify({ path: `s3a://x/${name}`, size: 8 }))].join('\n');

/** `earlier` commits the first part, and `text` in the file `log` commits the second. `nothing`: a valid log without parts. */
const protocols = {
  Databricks: {
    earlier: { _started_1: '', _committed_1: `{"added":["${first}"]}`, _started_2: '' },
    log: '_committed_2',
    text: JSON.stringify({ added: [second], removed: [] }),
    nothing: '{"added":[],"removed":[]}',
  },
  'a stream': {
    earlier: { '_spark_metadata/0': formatBatch(first) },
    log: '_spark_metadata/1',
    text: formatBatch(second),
    nothing: 'v1',
  },
  'a compacted stream': {
    earlier: { '_spark_metadata/8': 'ignored', '_spark_metadata/9.compact': formatBatch(first) },
    log: '_spark_metadata/10',
    text: formatBatch(second),
    nothing: 'v1\n',
  },
};

/** The names that are read, then the warnings; or the error. */
async function* listEverywhere(files: Files, patterns = ['', '*', 'part-*'], fault?: Fault) {
  for (const listIn of fault ? [listInBucket] : [listOnDisk, listInBucket])
    for (const pattern of patterns)
      yield await listIn(files, pattern, fault).then(
        ({ names, notes }) => `[${names.join(' ')}] ${notes}`,
        (error: Error & { code: string }) => `${error.code} ${error.message}`,
      );
}

async function expectAll(outcomes: AsyncIterable<string>, expected: string) {
  for await (const outcome of outcomes)
    assert.match(outcome, new RegExp(`^${expected}`, 's'), `${outcome}\nis not ${expected}`);
}

for (const [name, { earlier, log, text, nothing }] of Object.entries(protocols)) {
  const parts = { ...fill(first, second), ...earlier };
  const expectWith = (content: Files[string], expected: string) =>
    expectAll(listEverywhere({ ...parts, [log]: content }), expected);

  test(`${name}: a complete log commits its parts`, async () => {
    for (const content of [text, `${text.replaceAll('\n', '\r\n')}\r\n`])
      await expectWith(content, `\\[${first} ${second}\\] $`);
  });

  test(`${name}: a missing or empty log commits nothing`, async () => {
    const skipped = `\\[${first}\\] .*skipping uncommitted`;
    await expectAll(listEverywhere(parts), skipped);
    await expectWith(nothing, skipped);
    for (const content of ['', '\n']) await expectWith(content, `\\[${first}\\] .*${log} is empty`);
  });

  test(`${name}: an unreadable, truncated or foreign log is an error`, async () => {
    const cuts = [1, 5, text.length - 1].map((length) => text.slice(0, length));
    const foreign = ['\0\0\0\0', '<Error/>', 'v2\n{}', 'v1\n{}', '[]', '{"added":3}', '{"a":1}'];
    for (const content of [refused, ...cuts, ...foreign])
      await expectWith(content, `ERR_DATA .*${log}: the commit log`);
  });

  test(`${name}: a committed part that is gone is an error`, () =>
    expectAll(
      listEverywhere({ ...fill(first), ...earlier, [log]: text }, ['']),
      `ERR_DATA .*parts are missing: ${second}`,
    ));
}

test('a stream that has committed nothing is refused, or read with a warning if its parts are named', async () => {
  const logs = [{ '': '' }, { '.0.tmp': formatBatch(first) }, { 0: '' }, { 0: 'v1', 1: 'v1' }];
  for (const entries of logs.map((log) => Object.entries(log))) {
    const log = Object.fromEntries(entries.map(([key, text]) => [`_spark_metadata/${key}`, text]));
    for (const part of [first, `day=1/${first}`]) {
      const files = { ...fill(part), ...log };
      await expectAll(listEverywhere(files, ['']), 'ERR_DATA .*commits no part');
      await expectAll(listEverywhere(files, ['**/part-*']), '.*reading only uncommitted');
    }
  }
});

test('a stream that lacks a batch is an error', async () => {
  for (const batches of [['1'], ['0', '2'], ['9.compact', '11']]) {
    const log = batches.map((batch) => [`_spark_metadata/${batch}`, formatBatch(first)] as const);
    const files = { ...fill(first), ...Object.fromEntries(log) };
    await expectAll(listEverywhere(files), 'ERR_DATA .*but no batch');
  }
});

test('a refused listing is an error for a log, and a warning for the folder of the parts', async () => {
  const files = { ...fill(first), '_spark_metadata/0': formatBatch(first) };
  const refuse =
    (prefix: string): Fault =>
    (_, response) => {
      const isRefused = new URLSearchParams(response.req.url).get('prefix') === prefix;
      if (isRefused) response.writeHead(403).end();
      return isRefused;
    };
  const list = (prefix: string) => listEverywhere(files, ['part-*'], refuse(prefix));
  await expectAll(list('t/_spark_metadata/'), 'ERR_DATA .*cannot be read: .*403');
  await expectAll(list('t/_'), '.*cannot be searched for a commit log');
});

const stagingFolders =
  '_temporary __magic __magic_job-4f .spark-staging-4f .hive-staging_hive_1 .emrfs_staging_0_a .temp-beam-4f';

for (const staging of stagingFolders.split(' '))
  test(`${staging} marks a table as unfinished, also in a partition without parts`, async () => {
    const expected = `\\[${first}\\] .*is unfinished: .*${staging}`;
    await expectAll(listEverywhere(fill(first, '_SUCCESS', `${staging}/0/${second}`)), expected);
    const partitioned = fill('_SUCCESS', `day=1/${first}`, `day=2/${staging}/0/${second}`);
    await expectAll(listEverywhere(partitioned, ['']), expected);
  });

test.run();
