// Every job on several hosts verifies that they have the same input.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collective } from '../../src/base/collective.ts';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { verifyCopies } from '../../src/data/input-copies.ts';
import { mapJobPaths } from '../../src/jobs/read/job-files.ts';
import { withFolder } from '../helpers/command.ts';
import { withLimits } from '../helpers/filled-model.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { formatEvents } from '../helpers/part-folders.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

const rows = formatEvents(0, 2000);
const edited = rows.replace('e2000,', 'e2001,');

/** Writes the folders 0/rows and 1/rows. Rank 1 has `text` as its file `name`, or lacks that. */
function writeCopies(folder: string, name: string, text: string | undefined): string[] {
  const copies = upTo(2).map((rank) => join(folder, `${rank}`, 'rows'));
  mkdirSync(copies[0]!, { recursive: true });
  for (const i of upTo(2)) writeFileSync(join(copies[0]!, `part-${i}.csv`), rows);
  cpSync(copies[0]!, copies[1]!, { recursive: true });
  if (text === undefined) rmSync(join(copies[1]!, name));
  else writeFileSync(join(copies[1]!, name), text);
  return copies;
}

const verify = (name: string, text: string | undefined, needsAll = false) =>
  withFolder(async (folder) => {
    const copies = writeCopies(folder, name, text);
    const [first, second] = await Promise.all(
      fakeWorlds(2).map((world, rank) =>
        collective(world, 'test', (comm) =>
          verifyCopies([[copies[rank]!]], { rank, comm, needsAll }),
        ).then(() => 'same', String),
      ),
    );
    assert.is(first, second);
    return first!;
  });

test('a shorter, edited or extra file is named, and a missing one if it cannot be fetched', async () => {
  assert.is(await verify('part-1.csv', rows), 'same');
  assert.is(await verify('part-1.csv._COPYING_', rows), 'same');
  assert.is(await verify('part-1.csv', undefined), 'same');
  assert.match(await verify('part-1.csv', undefined, true), /part-1.csv: .* is missing on rank 1/);
  assert.match(await verify('part-1.csv', rows.slice(0, 99)), /part-1.csv: .* and 99 on rank 1/);
  assert.match(await verify('part-1.csv', edited), /part-1.csv: .* different content/);
  assert.match(await verify('part-2.csv', rows), /part-2.csv: .* missing on rank 0/);
});

test('large copies are compared by samples, which include their ends', () =>
  withLimits({ comparedBytes: limits.comparedBlockBytes }, async () => {
    assert.is(await verify('part-1.csv', rows), 'same');
    assert.match(await verify('part-1.csv', `${rows.slice(0, -1)}\0`), /different content/);
  }));

test('every job refuses copies that differ', () =>
  withFolder(async (folder) => {
    const copies = writeCopies(folder, 'part-1.csv', edited);
    const paths: Record<string, string> = {
      SAME: join(copies[0]!, 'part-0.csv'),
      MODEL: join(folder, 'm'),
      OUT: join(folder, 'out/'),
    };
    const run = (line: string, hosts: number) =>
      runInProcess(
        line.split(' ').map((word) => paths[word] ?? word),
        hosts,
        (job, rank) => mapJobPaths(job, (path) => (path === 'COPY' ? copies[rank]! : path)),
      ).then(() => 'done', String);
    assert.is(await run('train logistic SAME --out MODEL', 1), 'done');
    for (const line of [
      'train auto COPY',
      'train logistic SAME --test COPY',
      'train boosting SAME --validation COPY',
      'train boosting COPY --search max-depth=1,2',
      'predict MODEL COPY --out OUT',
      'evaluate MODEL COPY',
      'recommend MODEL --all-users --exclude-known COPY --out OUT',
    ]) {
      const result = await run(line, 2);
      assert.match(result, /part-1.csv: .* different content/, `${line}: ${result}`);
    }
  }));

test.run();
