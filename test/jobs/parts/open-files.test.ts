// The number of open files does not grow with the number of parts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { built, lastEvent, startScript, withFolder } from '../../helpers/command.ts';
import { createEventPart } from '../../helpers/data-lake.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';

const parts = 100;
const withinLimit = ['sh', '-c', `ulimit -n ${parts} && exec "$@"`, 'sh'];

(process.platform === 'win32' ? test.skip : test)(
  'parts: jobs read more of them than they may open',
  () =>
    withFolder(async (folder) => {
      const files = Object.fromEntries(
        upTo(parts).map((i) => [
          `lake/in/day=${i}/part-0.parquet.gz`,
          gzipSync(createEventPart(i, 4)),
        ]),
      );
      for (const [name, bytes] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        writeFileSync(join(folder, name), bytes);
      }
      const server = await serveFiles(files);
      const addresses = Object.keys(files).map((name) => `s3://${name}`);
      await withVariables(createBucketVariables(server.url), async () => {
        for (const line of [
          'train logistic s3://lake/in/ --label clicked --out m',
          `predict m ${addresses.join(' ')} --keep event_id --out p.csv`,
          'evaluate m lake/in',
        ]) {
          const args = `${line} --threads 1 --json`.split(' ');
          const result = await startScript(built('cli.js'), args, folder, withinLimit).ended;
          assert.is(result.code, 0, result.err);
          assert.equal(lastEvent(result)['rowCounts'], {
            read: 4 * parts,
            used: 4 * parts,
            skipped: {},
          });
        }
      }).finally(server.close);
    }),
);

test.run();
