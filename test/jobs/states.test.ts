// Checkpoint files, and the settings that hosts restore from them.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { addChecksum } from '../../src/base/checksum.ts';
import { loadResumeInfo } from '../../src/jobs/checkpoint/checkpoint.ts';
import { readStates, writeState } from '../../src/jobs/checkpoint/files.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import { withFolder } from '../helpers/command.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';

const snapshot: Snapshot = {
  clock: 12,
  pass: 3,
  partitions: 4,
  hosts: 1,
  state: { pass: 3 },
  parts: { weights: new Uint8Array([1, 2, 3]) },
};
const identity = { job: {}, kernels: 'release', data: [], program: [] };
const card = { run: 0, program: 'lasso', partitions: 16, identity, written: 'then' };

test("a resumed run keeps the checkpoint's partition count if it is large enough", () =>
  withFolder(async (folder) => {
    await writeState(folder, card, snapshot);
    const checkpoint = { directory: folder, everyMs: 1000, fresh: false };
    const job = { checkpoint, options: {} } as TrainJob & { checkpoint: typeof checkpoint };
    const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
    const partitionsOn = async (threads: readonly number[]) => {
      const worlds = fakeWorlds(threads.length, { threads });
      const begun = await onAll(worlds, (world) => loadResumeInfo(job, { world, hooks }));
      return begun.map((one) => {
        assert.ok(one.status === 'fulfilled', JSON.stringify(one));
        one.value.release();
        return one.value.world.partitions;
      });
    };
    assert.equal(await partitionsOn([2, 2]), [4, 4]);
    assert.equal(await partitionsOn([3, 2]), [16, 16]);
  }));

test('an unsupported checkpoint format names the version that wrote it', () =>
  withFolder(async (folder) => {
    await writeState(folder, card, snapshot);
    const path = join(folder, readdirSync(folder)[0]!);
    const [head = '', ...rest] = readFileSync(path, 'latin1').split('\n');
    const { checksum: _, ...header } = JSON.parse(head);
    const later = addChecksum({ ...header, format: 7, version: '9.1.0' });
    writeFileSync(path, [JSON.stringify(later), ...rest].join('\n'), 'latin1');
    let said = '';
    await readStates(folder, {
      onSkip: () => undefined,
      replace: () => Promise.resolve(false),
    }).catch((error: Error) => (said = error.message));
    assert.match(
      said,
      /it has format 7, and this version reads 1 to 3; perpetuum 9\.1\.0 can resume it/,
    );
    assert.match(said, /--fresh starts over/);
  }));

test.run();
