// One flipped bit in a stored file gives an error, or the older state of a checkpoint. It never gives another result.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { attempt } from '../../../src/base/attempt.ts';
import { singleHostComm } from '../../../src/base/collective.ts';
import { upTo } from '../../../src/base/lists.ts';
import type { Snapshot } from '../../../src/engine/program/passes.ts';
import * as P from '../../../src/index.ts';
import { readStates, writeState } from '../../../src/jobs/checkpoint/files.ts';
import { readLaunchRecord, writeLaunchRecord } from '../../../src/jobs/checkpoint/launch-record.ts';
import { verifyStateFiles, writeStateFiles } from '../../../src/jobs/checkpoint/state-files.ts';
import { createPartsFolder, withPartsDestination } from '../../../src/jobs/checkpoint/storage.ts';
import type { JobHooks, TrainJob } from '../../../src/jobs/job.ts';
import { loadRecordings, saveRecording } from '../../../src/jobs/simulation/recording-files.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { loadModel } from '../../../src/models/store/saved.ts';
import { readCard } from '../../../src/tools/dashboard/run-card.ts';
import {
  captureFileName,
  encodeCaptures,
  readCaptures,
} from '../../../src/tools/profiler/custom/capture-file.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { createArena, layouts, saveFilled, withLimits } from '../../helpers/filled-model.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { all } from '../../helpers/long.ts';
import { createTestPrng } from '../../helpers/lab.ts';

test.after(P.close);

type Kind = {
  write(folder: string): unknown;
  read(folder: string): unknown;
  /** What `read` may return in place of an error. */
  readonly older?: unknown;
  /** The files to damage; by default all. */
  readonly files?: RegExp;
  /** The most bytes of a file that are tried, except in `npm run test:all`. */
  readonly tries?: number;
};

const one = { threads: 1 };
const X = upTo(12).map((i) => [i, i % 3]);
const y = X.map(([a, b]) => a! - b!);
const arena = createArena();

const fitRidge = () => new P.Ridge(one).fit(X, y);
const fitPipeline = () =>
  P.makePipeline(new P.StandardScaler(), new P.MinMaxScaler(), new P.Ridge(one)).fit(X, y);

/** Their files are read as those of the plain model, whose bytes are all tried. */
const fewTries = 24;

const inFolder = (
  create: () => Promise<{ save(path: string): Promise<void> }>,
  type?: unknown,
) => ({
  write: async (folder: string) => (await create()).save(folder),
  read: (folder: string) => P.load(folder, type as typeof P.Ridge),
  tries: fewTries,
});

const asBytes = (create: () => Promise<object>): Kind => ({
  write: async (folder) => writeFileSync(join(folder, 'zip'), await P.toBytes(await create())),
  read: (folder) => P.load(readFileSync(join(folder, 'zip'))),
});

async function writeTwoStates(directory: string, hasParts: boolean): Promise<void> {
  const group = { arena, rank: 0, comm: singleHostComm };
  const part = { name: 'a', whole: 16, from: 0, bytes: 16, at: arena.allocate(16) };
  const writeParts = async () =>
    withPartsDestination(
      directory,
      { folder: await createPartsFolder(directory, 0), group },
      (to) => writeStateFiles(group, [part], to),
    );
  for (const clock of [1, 2]) {
    const identity = { job: { alpha: 0.5 }, kernels: '', data: [], program: [] };
    const files = hasParts ? await writeParts() : undefined;
    const parts = { weights: Uint8Array.of(1, 2, 3) };
    const snapshot = { clock, hosts: 1, partitions: 1, state: null, parts } as unknown as Snapshot;
    const header = { run: 0, program: 'p', partitions: 1, identity, written: '', files };
    await writeState(directory, header, snapshot);
  }
}

const checkpoint = (hasParts: boolean): Kind => ({
  write: (folder) => writeTwoStates(folder, hasParts),
  async read(directory) {
    const [state] = await readStates(directory, {
      onSkip: (text) => assert.match(text, 'corrupt'),
      check: async ({ files, folder }) => files && verifyStateFiles({ folder, files }),
      replace: () => Promise.resolve(true),
    });
    return state?.kept.clock;
  },
  older: 1,
  files: /^run-0-2/,
});

const kinds: Readonly<Record<string, Kind>> = {
  model: {
    write: async (folder) => (await fitRidge()).save(folder),
    read: (at) => loadModel(at, arena),
  },
  'model in perpetuum/anywhere': {
    write: async (folder) => (await fitRidge()).save(folder),
    read: (folder) =>
      open(
        attempt(() => JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8'))),
        readFileSync(join(folder, 'weights.safetensors')),
      ),
  },
  'sharded model': {
    write: (folder) => withLimits(layouts.parts, () => saveFilled(folder, 1)),
    read: (folder) => loadModel(folder, arena),
    tries: 2 * fewTries,
  },
  'cards of a pipeline': { ...inFolder(fitPipeline), files: /pipeline\.json$/, tries: 400 },
  'steps of a pipeline': { ...inFolder(fitPipeline), files: /model\.json$|safetensors$/ },
  scaler: inFolder(() => new P.StandardScaler().fit(X), P.StandardScaler),
  ensemble: inFolder(() =>
    new P.VotingRegressor([
      ['a', new P.Ridge(one)],
      ['b', new P.Lasso(one)],
    ]).fit(X, y),
  ),
  'several targets': inFolder(() => new P.Ridge(one).fit(X, X), P.MultiOutputModel),
  index: inFolder(async () => {
    const index = new P.VectorIndex();
    for (const [id, vector] of X.entries()) await index.upsert(`${id}`, vector);
    return index;
  }, P.VectorIndex),
  'bytes of a model': asBytes(fitRidge),
  'bytes of a pipeline': { ...asBytes(fitPipeline), tries: 400 },
  checkpoint: checkpoint(false),
  'checkpoint with part files': checkpoint(true),
  'record of a launch': {
    write(folder) {
      const launch = { id: 'job', inventory: { listing: 'a.csv 10', samples: [] } };
      const job = { data: ['a.csv'], launch } as unknown as TrainJob;
      return writeLaunchRecord(job, folder, {} as JobHooks);
    },
    read: async (folder) => (await readLaunchRecord(folder)) ?? 'none',
    older: 'none',
  },
  recording: {
    write(folder) {
      const header = { variant: 'release', rank: 0, threads: [1], job: { seed: 1 }, files: [] };
      const log = Uint8Array.of(1, 2, 3);
      const run = { kind: 'timed', tickets: log, workers: [log], inputs: undefined } as const;
      const { version } = JSON.parse(readFileSync(join(packageFolder, 'package.json'), 'utf8'));
      return saveRecording(folder, { ...header, version, modelHash: 'f' }, [run]);
    },
    read: loadRecordings,
  },
  'card of a log': {
    async write(folder) {
      const data = join(folder, 'rows.csv');
      writeFileSync(data, `a,b\n${X.join('\n')}\n`);
      await P.train({ model: 'lasso', data, label: 'a', log: join(folder, 'log'), ...one });
    },
    read: (folder) => readCard(join(folder, 'log')),
    files: /run\.json$/,
  },
  'capture of kernel calls': {
    write: (folder) => writeFileSync(join(folder, captureFileName), encodeCaptures([])),
    read: readCaptures,
  },
};

/** JSON has several spellings of one value, such as 1e-7 and 1E-7. */
const isSameJson = (...files: readonly Buffer[]) => {
  const [a, b] = files.map((bytes) => attempt(() => JSON.parse(bytes.toString()) as unknown));
  return a !== undefined && isDeepStrictEqual(a, b);
};

async function checkFile(kind: Kind, folder: string, name: string, seed: number): Promise<void> {
  const prng = createTestPrng(seed);
  const path = join(folder, name);
  const sound = readFileSync(path);
  const maxTries = all ? 20_000 : (kind.tries ?? 5000);
  const positions =
    sound.length <= maxTries
      ? upTo(sound.length)
      : upTo(maxTries).map(() => Math.floor(prng.uniform() * sound.length));
  for (const at of positions) {
    const bit = Math.floor(prng.uniform() * 8);
    const damaged = Buffer.from(sound);
    damaged[at]! ^= 1 << bit;
    writeFileSync(path, damaged);
    const mark = arena.mark();
    const isSafe = await Promise.try(() => kind.read(folder)).then(
      (found) => ('older' in kind && found === kind.older) || isSameJson(sound, damaged),
      (error: P.SystemError) => !('older' in kind) && /^ERR_(CHECKPOINT|DATA)$/.test(error.code),
    );
    arena.release(mark);
    const place = sound.toString('latin1', Math.max(0, at - 20), at + 1);
    assert.ok(isSafe, `${name}: bit ${bit} of byte ${at}, the last of ${JSON.stringify(place)}`);
  }
  writeFileSync(path, sound);
}

for (const [title, kind] of Object.entries(kinds)) {
  test(`a flipped bit never gives another result (${title})`, () =>
    withFolder(async (folder) => {
      await kind.write(folder);
      assert.is.not(await kind.read(folder), kind.older);
      const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
        (name) => statSync(join(folder, name)).isFile() && (kind.files?.test(name) ?? true),
      );
      assert.ok(names.length > 0);
      await fuzzAsync({ seeds: 1, seconds: 2 }, async (seed) => {
        for (const name of names) await checkFile(kind, folder, name, seed);
      });
    }));
}

test.run();
