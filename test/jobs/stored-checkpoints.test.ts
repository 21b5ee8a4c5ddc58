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
import { readStates, writeState, type SavedState } from '../../src/jobs/checkpoint/files.ts';
import { decodeSnapshot } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { largeData } from '../../src/models/linear/solvers/newton/layout.ts';
import { writeCheckpointData } from '../helpers/checkpoint-data.ts';
import { packageFolder } from '../helpers/command.ts';
import { releases } from '../helpers/releases.ts';
import { parseTrainJob, takeAllCheckpoints, trainOnSite } from '../helpers/resumed.ts';

type StoredRun = {
  readonly line: string;
  /** Threads of each host that wrote the checkpoint. */
  readonly threads: readonly number[];
  /** The data counted as large, which selects the consensus solver. */
  readonly large?: true;
  /** The fraction of the checkpoints after which the run was interrupted. Default: a half. */
  readonly at?: number;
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

/** The header that --checkpoint writes for a run. */
async function captureHeader({ line, threads }: StoredRun) {
  let state: SavedState | undefined;
  const onTrained = async () => {
    const hooks = { onSkip: () => undefined, replace: () => Promise.resolve(false) };
    // Checkpoints are written and replaced in the background.
    while (state === undefined) {
      await setTimeout(20);
      [state] = await readStates(directory, hooks).catch(() => []);
    }
  };
  await trainOnSite(createJob(line, 0), { threads }, (rank) => (rank === 0 ? { onTrained } : {}));
  const { kept: _, folder: __, ...header } = state!;
  return header;
}

/** Writes what an interruption leaves: the last checkpoint of each stage so far. */
async function storeRun(folder: string, stored: StoredRun): Promise<StoredRun> {
  const { entries } = largeData;
  if (stored.large) Object.assign(largeData, { entries: 1 });
  const { done, states } = await takeAllCheckpoints(stored.line, stored);
  assert.ok(states.length > 0, 'the run writes checkpoints');
  const header = await captureHeader(stored);
  Object.assign(largeData, { entries });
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
    test(`stored checkpoints: ${release}/${name}`, async () => {
      if (process.env['STORE'] === release) {
        runs[name] = await storeRun(join(folder, name), runs[name]!);
        const lines = Object.entries(runs).map(
          ([key, run]) => `  "${key}": ${JSON.stringify(run)}`,
        );
        writeFileSync(list, `{\n${lines.join(',\n')}\n}\n`);
      }
      const { line, threads, objective, tolerance = 1e-6 } = runs[name]!;
      cpSync(join(folder, name), directory, { recursive: true });
      let resumed = 0;
      const onEvent = (event: JobEvent) => {
        if (event.kind === 'facts' && event.text.startsWith('resuming ')) resumed++;
      };
      const done = await trainOnSite(createJob(line, 3_600_000), { threads }, () => ({ onEvent }));
      assert.is(resumed, readdirSync(join(folder, name)).length, 'stages that were resumed');
      const error = Math.abs(done.objective / objective - 1);
      assert.ok(error <= tolerance, `objective ${done.objective}; the release had ${objective}`);
    });
  }
}

test.run();
