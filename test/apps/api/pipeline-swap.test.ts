// A reader finds a whole pipeline, old or new, while a save replaces it and after a save was killed.
import fs, { cpSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, sep } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createZip } from '../../../src/base/zip.ts';
import {
  load,
  makePipeline,
  MinMaxScaler,
  PipelineModel,
  Ridge,
  StandardScaler,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

/** Both parts differ between versions, so a mix of them predicts like neither. */
const fitVersion = (version: number) =>
  makePipeline(new StandardScaler(), new Ridge()).fit(
    upTo(20).map((i) => [i + 50 * version]),
    upTo(20).map((i) => i * (version + 1)),
  );

const predictAt = async (path: string) => (await load(path, PipelineModel)).predict([[3]]);

async function fitVersions() {
  const pipelines = [await fitVersion(0), await fitVersion(1)] as const;
  const predictions = await Promise.all(pipelines.map((one) => one.predict([[3]])));
  const readVersion = async (path: string) => {
    const [found] = (await predictAt(path)) as number[];
    return predictions.findIndex(([expected]) => Math.abs(Number(expected) - found!) < 1e-3);
  };
  return { pipelines, readVersion };
}

test('a save that is killed at any step leaves a whole pipeline, which the next save replaces', () =>
  withFolder(async (folder) => {
    const { pipelines, readVersion } = await fitVersions();
    const out = join(folder, 'out');
    await pipelines[0].save(out);
    const copies: string[] = [];
    const { renameSync } = fs;
    fs.renameSync = (from, to) => {
      copies.push(join(folder, `${copies.length}`));
      // The lock of a killed process counts for nothing.
      cpSync(out, copies.at(-1), { recursive: true, filter: (path) => !path.endsWith('.lock') });
      renameSync(from, to);
    };
    syncBuiltinESMExports();
    await pipelines[1].save(out).finally(() => {
      fs.renameSync = renameSync;
      syncBuiltinESMExports();
    });
    assert.equal(await Promise.all(copies.map(readVersion)), [0, 1, 1, 1, 1, 1]);
    for (const copy of copies) {
      const before = await readVersion(copy);
      const broken = await fitVersion(2);
      Object.assign(broken.model, { save: () => Promise.reject(new Error('the disk is full')) });
      await broken.save(copy).catch(() => undefined);
      assert.is(await readVersion(copy), before, 'a save that fails loses nothing');
      await pipelines[0].save(copy);
      assert.equal(readdirSync(copy), ['model', 'pipeline.json', 'step']);
      assert.is(await readVersion(copy), 0);
    }
  }));

test('a load that a save overtakes never mixes the parts of two pipelines', () =>
  withFolder(async (folder) => {
    const { pipelines, readVersion } = await fitVersions();
    const [out, next] = [join(folder, 'out'), join(folder, 'next')];
    await pipelines[0].save(out);
    await pipelines[1].save(next);
    const { readFile } = fs.promises;
    const restore = () => {
      Object.assign(fs.promises, { readFile });
      syncBuiltinESMExports();
    };
    // The pipeline is replaced between the reads of its two parts.
    Object.assign(fs.promises, {
      readFile(...args: Parameters<typeof readFile>) {
        if (args[0] === join(out, 'model', 'model.json')) {
          restore();
          fs.renameSync(out, join(folder, 'old'));
          fs.renameSync(next, out);
        }
        return readFile(...args);
      },
    });
    syncBuiltinESMExports();
    assert.is(await readVersion(out).finally(restore), 1);
  }));

test('parts that were not saved together are refused, in a folder and as bytes', () =>
  withFolder(async (folder) => {
    const [older, newer] = [join(folder, 'older'), join(folder, 'newer')];
    const fitSteps = (shift: number) =>
      makePipeline(new StandardScaler(), new MinMaxScaler(), new Ridge()).fit(
        upTo(20).map((i) => [i ** shift]),
        upTo(20),
      );
    await (await fitSteps(1)).save(older);
    await (await fitSteps(2)).save(newer);
    const refuse = async (change: (mixed: string) => void) => {
      const mixed = mkdtempSync(join(folder, 'mixed'));
      cpSync(older, mixed, { recursive: true });
      change(mixed);
      const names = readdirSync(mixed, { recursive: true, encoding: 'utf8' });
      const files = names
        .filter((name) => name.includes('.'))
        .map((name) => [name.replaceAll(sep, '/'), readFileSync(join(mixed, name))]);
      for (const saved of [mixed, runToCompletion(createZip(Object.fromEntries(files)))])
        await assertRefused(() => load(saved), 'not saved together', 'ERR_CHECKPOINT');
    };
    for (const entry of ['pipeline.json', 'step', 'model', 'model/step', 'model/model'])
      await refuse((mixed) => cpSync(join(newer, entry), join(mixed, entry), { recursive: true }));
    // The card of an earlier release is still there.
    await refuse((mixed) => writeFileSync(join(mixed, 'pipeline.json'), '{"format":1}'));
  }));

test.run();
