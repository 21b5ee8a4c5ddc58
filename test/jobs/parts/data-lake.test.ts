// From Parquet parts in a real S3-compatible server to a model, and back to Parquet parts.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sendFile } from '../../../src/data/remote/folder.ts';
import { withFolder } from '../../helpers/command.ts';
import { createEventPart, hashScores } from '../../helpers/data-lake.ts';
import { createBucketVariables, withVariables } from '../../helpers/file-server.ts';
import { longTest } from '../../helpers/long.ts';
import { runOnHosts } from '../../helpers/part-folders.ts';
import { findSeaweedFs, withSeaweedFs } from '../../helpers/seaweedfs.ts';

const [parts, rows] = [8, 250];

async function checkRoundTrip(folder: string): Promise<void> {
  const file = join(folder, 'part');
  for (let part = 0; part < parts; part++) {
    writeFileSync(file, createEventPart(part, rows));
    for (const prefix of ['events', 'today'])
      await sendFile(`s3://lake/${prefix}`, `part-${part}.parquet`, file);
  }
  await runOnHosts(
    folder,
    'train boosting s3://lake/events/ --label clicked --out s3://lake/model',
    4,
  );
  const predict = async (hosts?: number) => {
    await runOnHosts(
      folder,
      'predict s3://lake/model s3://lake/today/ --keep event_id --out s3://lake/scores/ --as parquet',
      hosts,
    );
    return hashScores('s3://lake/scores/', parts * rows);
  };
  assert.is(await predict(4), await predict());
}

longTest('SeaweedFS: four hosts train and predict, and write the scores of one host', () =>
  withFolder(async (folder) => {
    const program = findSeaweedFs(folder);
    if (program === undefined) {
      process.stdout.write('SKIPPED SeaweedFS: set SEAWEEDFS, or put micromamba on PATH\n');
      return;
    }
    await withSeaweedFs(program, folder, (url) =>
      withVariables(createBucketVariables(url), () => checkRoundTrip(folder)),
    );
  }),
);

test.run();
