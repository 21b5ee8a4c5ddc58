// Checkpoints of releases resume to the objective that the release reached without an interruption, whatever today's
// defaults are. `checkpoints/runs.json` of a release lists them. This writes those of a new release:
//
//   STORE=COMMIT npm test -- --only jobs-stored-checkpoints
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import {
  isState,
  readStates,
  writeState,
  type SavedState,
} from '../../src/jobs/checkpoint/files.ts';
import { decodeSnapshot } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import type { SavedRun } from '../../src/models/core/model.ts';
import { writeCheckpointData } from '../helpers/checkpoint-data.ts';
import { packageFolder } from '../helpers/command.ts';
import { trainWithCheckpoints, withLargeStates } from '../helpers/large-states.ts';
import { checkFmMigration, checkMigration, findLegacyState } from '../helpers/migrated.ts';
import { releases } from '../helpers/releases.ts';
import { parseTrainJob, takeAllCheckpoints, trainOnSite } from '../helpers/resumed.ts';
import { linkPackage } from '../helpers/platform.ts';

type StoredRun = {
  readonly line: string;
  /** Threads of each host that wrote the checkpoint. */
  readonly threads: readonly number[];
  /** Written by real hosts, with the shards of sharded tables in files. */
  readonly realHosts?: true;
  /** Number of one-vs-rest classes. */
  readonly problems?: number;
  /** The fraction of the checkpoints after which the run was interrupted. Default: a half. */
  readonly at?: number;
  /** The number of stages that resume, if the others have been replaced. The model must then be that of a new training. */
  readonly stages?: number;
  /** Relative tolerance of the objective. Default: a few float32 roundings. */
  readonly tolerance?: number;
  /** Recorded by STORE: the program that was interrupted, and the objective of the whole run. */
  readonly program: string;
  readonly objective: number;
};

const work = mkdtempSync(join(tmpdir(), 'perpetuum-checkpoints-'));
const directory = join(work, 'state');
test.before(() => {
  writeCheckpointData(work);
  cpSync(join(releases, 'd6218617/checkpoints/optimizer.mjs'), join(work, 'optimizer.mjs'));
  cpSync(join(releases, '7ae501fc3/checkpoints/data'), work, { recursive: true });
  cpSync(join(releases, '2076bdf8/photos/photos'), join(work, 'photos'), { recursive: true });
  mkdirSync(join(work, 'node_modules'));
  linkPackage(join(work, 'node_modules/perpetuum'));
  process.chdir(work);
});
test.before.each(() => rmSync(directory, { recursive: true, force: true }));
test.after(() => {
  process.chdir(packageFolder);
  rmSync(work, { recursive: true });
});

const createJob = (line: string, everyMs: number) => ({
  ...parseTrainJob(line),
  checkpoint: { directory, everyMs, fresh: false },
});

const readHooks = { onSkip: () => undefined, replace: () => Promise.resolve(false) };

/** The header that --checkpoint writes for a run. */
async function captureHeader({ line, threads }: StoredRun) {
  let state: SavedState | undefined;
  const onTrained = async () => {
    // Checkpoints are written and replaced in the background.
    while (state === undefined) {
      await setTimeout(20);
      [state] = await readStates(directory, readHooks).catch(() => []);
    }
  };
  await trainOnSite(createJob(line, 0), { threads }, (rank) => (rank === 0 ? { onTrained } : {}));
  const { kept: _, folder: __, ...header } = state!;
  return header;
}

/** Copies the first checkpoint of a run, with the files of its shards. Only real hosts write those. */
async function storeRealRun(folder: string, stored: StoredRun): Promise<StoredRun> {
  rmSync(folder, { recursive: true, force: true });
  const onEvent = () => {
    const state = existsSync(directory) && readdirSync(directory).find(isState);
    if (!state || existsSync(folder)) return;
    for (const name of [state, state.replace('.state', '.parts')])
      if (existsSync(join(directory, name)))
        cpSync(join(directory, name), join(folder, name), { recursive: true });
  };
  const { objective } = await withLargeStates(() =>
    trainWithCheckpoints(directory, stored.line, stored.threads, onEvent),
  );
  const [state] = await readStates(folder, readHooks);
  return { ...stored, program: state!.program, objective };
}

/** Writes what an interruption leaves: the last checkpoint of each stage so far. */
async function storeRun(folder: string, stored: StoredRun): Promise<StoredRun> {
  if (stored.realHosts) return storeRealRun(folder, stored);
  const { done, states } = await takeAllCheckpoints(stored.line, stored);
  assert.ok(states.length > 0, 'the run writes checkpoints');
  const header = await captureHeader(stored);
  const written = states.slice(0, Math.ceil(states.length * (stored.at ?? 0.5)));
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  for (const { bytes, ...stage } of new Map(written.map((state) => [state.run, state])).values()) {
    await writeState(folder, { ...header, ...stage }, decodeSnapshot(bytes));
  }
  return { ...stored, program: written[written.length - 1]!.program, objective: done.objective };
}

for (const release of readdirSync(releases)) {
  const folder = join(releases, release, 'checkpoints');
  const list = join(folder, 'runs.json');
  if (!existsSync(list)) continue;
  const runs = JSON.parse(readFileSync(list, 'utf8')) as Record<string, StoredRun>;
  for (const name of Object.keys(runs)) {
    test(`the stored checkpoint ${release}/${name} resumes`, async () => {
      if (process.env['STORE'] === release) {
        runs[name] = await storeRun(join(folder, name), runs[name]!);
        const lines = Object.entries(runs).map(
          ([key, run]) => `  "${key}": ${JSON.stringify(run)}`,
        );
        writeFileSync(list, `{\n${lines.join(',\n')}\n}\n`);
      }
      const { line, threads, objective, stages, tolerance = 1e-6 } = runs[name]!;
      cpSync(join(folder, name), directory, { recursive: true });
      const events: JobEvent[] = [];
      const onEvent = (event: JobEvent) => void events.push(event);
      const done = await trainOnSite(createJob(line, 3_600_000), { threads }, () => ({ onEvent }));
      const resumed = events.filter(
        (event) => event.kind === 'facts' && formatMessage(event.text).startsWith('resuming '),
      );
      assert.is(
        resumed.length,
        stages ?? readdirSync(join(folder, name)).filter(isState).length,
        'stages that were resumed',
      );
      const legacy = await findLegacyState(join(folder, name));
      if (legacy) return checkMigration(legacy, { done, events }, runs[name]!);
      if (runs[name]!.program === 'fm')
        return checkFmMigration(
          { done, events },
          await trainOnSite(parseTrainJob(line), { threads }, () => ({})),
        );
      assert.ok(
        Math.abs(done.objective - objective) <= tolerance * Math.abs(objective),
        `objective ${done.objective}; the release had ${objective}`,
      );
      if (stages === undefined) return;
      const fresh = await trainOnSite(parseTrainJob(line), { threads }, () => ({}));
      assert.is(done.modelHash, fresh.modelHash);
    });
  }
}

test('stored checkpoints: shards in files migrate to other hosts, also after a stalled consensus run', async () => {
  const folder = join(releases, 'eda83ea8/checkpoints');
  const name = 'two-hosts-newton-sharded';
  const runs = JSON.parse(readFileSync(join(folder, 'runs.json'), 'utf8')) as Record<
    string,
    StoredRun
  >;
  const legacy = (await findLegacyState(join(folder, name)))!;
  const { owned, ...parts } = legacy.parts;
  const filed = { 'owned #1': owned!.length - 4096, 'owned #0': 4096 };
  const saved: SavedRun = {
    program: 'logistic',
    parts: Object.keys({ ...parts, ...filed }),
    kept: { ...legacy, parts, filed },
    files: {
      save: () => Promise.resolve(),
      read([second, first]) {
        first!.into.set(owned!.subarray(0, 4096));
        second!.into.set(owned!.subarray(4096));
        return Promise.resolve();
      },
    },
    announce() {},
  };
  const peek = (ahead: number) => (ahead === 0 ? { ...saved, program: 'consensus' } : saved);
  const checkpointer = { everyMs: Infinity, hosts: 2, peek, begin: () => ({ keep() {} }) };
  for (const threads of [[1], [1, 1, 1]]) {
    const events: JobEvent[] = [];
    const onEvent = (event: JobEvent) => void events.push(event);
    const job = { ...parseTrainJob(runs[name]!.line), partitions: 3 };
    const done = await trainOnSite(job, { threads }, () => ({ checkpointer, onEvent }));
    checkMigration(legacy, { done, events }, runs[name]!);
  }
});

test('a two-program solver resumes from a checkpoint of either program', async () => {
  // Large and wide enough for the ascent to start, and too correlated for it to finish.
  const { below } = createPrng(1);
  const formatRow = () =>
    [below(2), ...upTo(100).map((k) => `${1 + 50 * k + below(k % 2 ? 50 : 2)}:1`)].join(' ');
  const data = join(work, 'correlated.svm');
  writeFileSync(data, upTo(2000).map(formatRow).join('\n'));
  const line = `svm ${data} --lambda 1e-4 --calibration-folds 2 --max-iter 20`;
  const site = { line, threads: [1], program: '', objective: 0 };
  const { done, states } = await takeAllCheckpoints(line, site);
  const header = await captureHeader(site);
  for (const program of ['dual-ascent', 'newton-cg']) {
    const { bytes, ...stage } = states.find(
      (state) => state.run === 1 && state.program === program,
    )!;
    mkdirSync(directory, { recursive: true });
    await writeState(directory, { ...header, ...stage }, decodeSnapshot(bytes));
    let said = '';
    const onEvent = (event: JobEvent) =>
      void (said += 'text' in event ? formatMessage(event.text) : '');
    const resumed = await trainOnSite(createJob(line, 3_600_000), site, () => ({ onEvent }));
    assert.match(said, 'resuming ');
    assert.is(resumed.modelHash, done.modelHash, program);
  }
});

test.run();
