// The work of a load, counted in tasks: dropped columns need no further pass, and small parts few messages.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { LoaderPool } from '../../src/data/loader-pool.ts';
import type { LoaderTask } from '../../src/data/tasks.ts';
import { withFolder } from '../helpers/command.ts';
import { createEventPart } from '../helpers/data-lake.ts';
import { loadPlainSamples, toDenseRows } from '../helpers/loading.ts';
import { closeShares, getTestHost } from '../helpers/shares.ts';

test.after(closeShares);

async function loadWatched(paths: readonly string[], options: SamplesOptions) {
  const host = getTestHost();
  const tasks: LoaderTask[] = [];
  const run: LoaderPool['run'] = (task) => {
    tasks.push(task);
    return host.pool.run(task);
  };
  const samples = await loadPlainSamples({ ...host, pool: { ...host.pool, run } }, paths, options);
  const passes = new Set(tasks.flatMap((task) => (task.kind === 'parse' ? task.rules.kind : [])));
  return { samples, tasks, passes: [...passes] };
}

test('--drop and --columns: plain numbers take one pass, also in files for the model', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'plain.csv');
    const rows = upTo(30).map((i) => [i % 3, (i % 5) + 0.5, i % 2, i % 7, i % 4, i % 9, i % 6]);
    writeFileSync(path, `a,b,y,c,d,e,f\n${rows.join('\n')}\n`);
    for (const [table, kept, storage] of [
      [{ drop: ['b,d'] }, [0, 3, 5, 6], 'u8'],
      [{ drop: ['f'] }, [0, 1, 3, 4, 5], 'f32'],
      [{ columns: ['f', 'b'] }, [1, 6], 'f32'],
    ] as const) {
      const training = await loadWatched([path], { label: 'y', table });
      for (const { samples, passes } of [
        training,
        await loadWatched([path], { like: training.samples }),
      ]) {
        assert.equal(
          toDenseRows(samples),
          rows.map((row) => kept.map((at) => row[at])),
        );
        assert.equal([passes, samples.storage], [['csv'], storage]);
      }
    }
    writeFileSync(
      path,
      `a,b,y\n${upTo(30)
        .map((i) => `${1990 - i}0304,${i % 4},${i % 2}\n`)
        .join('')}`,
    );
    const { samples } = await loadWatched([path], { table: { drop: ['b'] } });
    assert.is(samples.schema?.features[0]?.kind, 'date');
  }));

test('small parts: they share messages, and a late one may be packed or damaged', () =>
  withFolder(async (folder) => {
    const paths = upTo(100).map((i) => join(folder, `part-${i}.parquet`));
    paths.forEach((path, i) => writeFileSync(path, createEventPart(i, 3)));
    writeFileSync(paths[95]!, gzipSync(createEventPart(95, 3)));
    const options = { table: { columns: ['price'] } };
    const { samples, tasks } = await loadWatched(paths, options);
    // A format, a footer and two passes would take four messages for each part.
    assert.ok(tasks.length < 2 * paths.length, `${tasks.length} messages`);
    const last = await loadWatched(paths.slice(94), options);
    assert.equal(toDenseRows(samples).slice(3 * 94), toDenseRows(last.samples));
    writeFileSync(paths[50]!, createEventPart(50, 3).subarray(0, 100));
    assert.match(await loadWatched(paths, options).then(() => 'loaded', String), paths[50]!);
  }));

test.run();
