// A job that fills the memory starts over on fewer threads, and gives the result of that many threads.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../src/base/errors.ts';
import { formatMessage } from '../../src/base/message.ts';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { all, some } from '../helpers/long.ts';
import { parseTrainJob, trainOnSite, type TrainingSite } from '../helpers/resumed.ts';
import { writeSmallJobs } from '../helpers/small-jobs.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-threads-'));
const jobs = writeSmallJobs(folder);

async function train(line: string, site: TrainingSite) {
  const notes: string[] = [];
  const onEvent = (event: JobEvent) =>
    void ('text' in event && notes.push(formatMessage(event.text)));
  const job = { ...parseTrainJob(line), byWork: undefined };
  return { ...(await trainOnSite(job, site, () => ({ onEvent }))), notes: notes.join('\n') };
}

/** A host whose run number `failing` fills the memory, after it has done all its work. */
function createFailingSite(failing: number) {
  const programs: string[] = [];
  const makeHost: typeof createInlineHost = (options) => {
    const host = createInlineHost(options);
    return {
      ...host,
      async run(program, ...args) {
        const result = await host.run(program, ...args);
        if (programs.push(program.name) - 1 === failing) host.arena.allocate(limits.memoryBytes);
        return result;
      },
    };
  };
  return { threads: [2], makeHost, programs };
}

async function checkRepeatable(line: string) {
  const site = createFailingSite(-1);
  const hashes = [
    (await train(line, site)).modelHash,
    (await train(line, { threads: [1] })).modelHash,
  ];
  const notes: string[] = [];
  for (const [run, program] of site.programs.entries()) {
    if (run < site.programs.lastIndexOf(program)) continue;
    const failing = createFailingSite(run);
    const { modelHash, ...done } = await train(line, failing).catch((error: unknown) => {
      throw new Error(`${line}: ${program} was not repeated`, { cause: error });
    });
    notes.push(done.notes);
    assert.ok(failing.programs.length > site.programs.length, `${line}: ${program} ran only once`);
    assert.ok(hashes.includes(modelHash), `${line}: ${program}`);
  }
  // A step that is repeated within a trial's fold is as quiet as the fold.
  assert.match(notes.join('\n'), /using 1 of 2 threads/);
}

/** These may overwrite their rows, so they cannot start over. */
const consumers = ['mf', 'neighbour-search'];

for (const [name, line] of some(
  [...jobs].filter(([model]) => !consumers.includes(model)),
  12,
)) {
  test(`fewer threads: ${name} gives the same model after running out of memory at any stage`, async () => {
    await checkRepeatable(line);
    // These have no warm start.
    if (!all || /^(decision-tree|h?dbscan|umap)$/.test(name)) return;
    await train(`${line} --out ${join(folder, name)}`, { threads: [1] });
    await checkRepeatable(`${line} --warm-start ${join(folder, name)}`);
    if (['lda', 'lasso', 'boosting', 'dnn'].includes(name))
      await checkRepeatable(`${line} --spill ${folder}`);
  });
}

test('fewer threads: mf overwrites its ratings, so it only suggests a thread count', async () => {
  const error = await train(`${jobs.get('mf')} --memory 1G`, createFailingSite(0)).catch(
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof SystemError && error.threads === 1);
  assert.match(String(error), /--threads 1 may fit/);
});

test('fewer threads: a host with real threads recovers when its workers fill the memory', async () => {
  const line = jobs.get('cnn')!;
  let usedBytes = 0;
  const job = { ...parseTrainJob(line), byWork: undefined };
  const { modelHash } = await trainOnSite(job, { threads: [2] }, () => ({
    onTrained: ({ session }) => Promise.resolve(void (usedBytes = session.host.arena.mark())),
  }));
  const makeHost: TrainingSite['makeHost'] = (options) => {
    const host = new Host(options);
    const run = host.run.bind(host);
    // Workers beyond the second find no room.
    host.run = (program, request, hooks) => {
      if (program.name === 'net-train' && request.workers! > 2)
        host.arena.allocate(limits.memoryBytes - host.arena.mark() - usedBytes / 2);
      return run(program, request, hooks).catch((error: Error) => {
        assert.match(error.message, /worker \d/);
        throw error;
      });
    };
    return host;
  };
  const done = await train(line, { threads: [4], makeHost });
  assert.equal([done.threads, done.modelHash], [2, modelHash]);
});

test('fewer threads: --memory limits the threads, and the rows stay in memory', async () => {
  const path = join(folder, 'wide.svm');
  const createLine = (row: number) =>
    `0 ${upTo(50)
      .map((j) => `${1 + 200 * j + ((row * (j + 1)) % 200)}:1`)
      .join(' ')}`;
  writeFileSync(path, upTo(1000).map(createLine).join('\n'));
  const { threads, notes } = await train(
    `kmeans ${path} --n-clusters 30 --max-iter 1 --threads 1 --memory 152M`,
    {
      threads: [64],
    },
  );
  assert.ok(threads > 1 && threads < 64, `${threads} threads`);
  assert.not.match(notes, /are kept in/);
});

test('fewer threads: the threads themselves take about half of --memory', () => {
  const { threads, memory } = parseTrainJob(`${jobs.get('kmeans')} --threads 64 --memory 1G`);
  assert.equal([threads, memory], [29, 464 * 2 ** 20]);
});

test.after(() => rmSync(folder, { recursive: true }));
test.run();
