// A loaded model stays consistent when its files change.
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { getTensorReader, type OnDiskTensor } from '../../src/models/store/on-disk-rows.ts';
import { withPrivateCopy } from '../../src/models/store/private-copy.ts';
import { loadModel } from '../../src/models/store/saved.ts';
import { attempt } from '../../src/base/attempt.ts';
import { createArena, layouts, rows, saveFilled, withLimits } from '../helpers/filled-model.ts';

const arena = createArena();
const root = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
// The models keep their files open until they are collected, and Windows removes no folder with an open file.
test.after(() => void attempt(() => rmSync(root, { recursive: true })));

/** Loads a model that stays on disk. The result reads the first value of a row in each block. */
async function openRows(path: string, isLongLived: boolean) {
  const { trained } = await loadModel(path, arena, () => true, { isLongLived });
  const { readRow } = getTensorReader(trained.tensors[0] as OnDiskTensor);
  return () => [5, 300, rows - 2].map((row) => new Float32Array(readRow(row).buffer)[0]);
}

const listWeights = (folder: string) =>
  readdirSync(folder)
    .filter((name) => name.startsWith('weights'))
    .map((name) => join(folder, name));

/** Writes into the weights as `cp -p` does, with the same modification time. */
async function overwrite(folder: string): Promise<void> {
  // File times are as coarse as the kernel's tick.
  await sleep(20);
  for (const path of listWeights(folder)) {
    writeFileSync(path, readFileSync(path).fill(7, 1024));
    utimesSync(path, 1, 1);
  }
}

const withModel = (changed: object, body: (folder: string) => Promise<void>) =>
  withLimits({ ...changed, residentBytes: 0 }, async () => {
    const folder = mkdtempSync(join(root, 'model-'));
    await saveFilled(folder, 1);
    for (const path of listWeights(folder)) utimesSync(path, 1, 1);
    await body(folder);
  });

for (const [name, changed] of Object.entries(layouts)) {
  test(`loaded model, ${name}: modifying its files causes an error, even for rows already read`, () =>
    withModel(changed, async (folder) => {
      const read = await openRows(folder, false);
      assert.equal(read(), [1, 1, 1]);
      await overwrite(folder);
      assert.throws(read, (error: { code: string }) => error.code === 'ERR_CHECKPOINT');
    }));

  test(`loaded model, ${name}: touching its files or saving another model changes nothing`, () =>
    withModel(changed, async (folder) => {
      const read = await openRows(folder, false);
      for (const path of listWeights(folder)) utimesSync(path, 2, 2);
      assert.equal(read(), [1, 1, 1]);
      await saveFilled(folder, 2);
      assert.equal(read(), [1, 1, 1]);
    }));
}

test('loaded model: a service keeps its model when files are copied over it', () =>
  withModel({}, async (folder) => {
    const hasRoom = await withPrivateCopy(listWeights(folder)[0]!, () => true);
    if (!hasRoom) return;
    const read = await openRows(folder, true);
    await overwrite(folder);
    assert.equal(read(), [1, 1, 1]);
  }));

test('saved model: an unchanged part file is not replaced, as Windows locks open files', () =>
  withModel(layouts.parts, async (folder) => {
    const listInodes = () => listWeights(folder).map((path) => statSync(path).ino);
    const before = listInodes();
    await saveFilled(folder, 1);
    assert.equal(listInodes(), before);
    await overwrite(folder);
    await saveFilled(folder, 1);
    assert.equal((await openRows(folder, false))(), [1, 1, 1], 'a damaged part is replaced');
  }));

test.run();
