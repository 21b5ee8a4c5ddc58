// Profiled runs: a planted slow kernel comes first, a planted wait is for the right host, and all time
// is accounted for.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JobEvent } from '../../../src/jobs/job.ts';
import { trainJob } from '../../../src/jobs/train/train.ts';
import { compileKernels, instantiateKernels } from '../../../src/engine/memory/kernels.ts';
import { kernelRows } from '../../../src/tools/profiler/kernel-rows.ts';
import {
  buildTracks,
  resolveSources,
  type Tracks,
  type RankProfile,
} from '../../../src/tools/profiler/tracks.ts';
import { classifyFrame } from '../../../src/tools/profiler/page/kinds.ts';
import { createFrameResolver } from '../../../src/tools/profiler/sources.ts';
import { built, perpetuum } from '../../helpers/command.ts';
import { exampleData } from '../../helpers/models.ts';
import { smallModule, sumFunction } from '../../helpers/module.ts';
import { a9aJob } from '../../helpers/simulate.ts';
import { longTest } from '../../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-profile-'));
test.after(() => rmSync(folder, { recursive: true }));

/** 8 MB of numbers are read for `slow`, and a few for `fast`, which is called as often. */
const planted = join(folder, 'planted.mjs');
const floats = 2 ** 20;
writeFileSync(
  planted,
  `export const program = {
    name: 'planted', start: () => undefined, clocks: () => 40,
    tables: () => [{ name: 'w', rows: 1, columns: 4 }],
    buffers: () => [{ name: 'x', bytes: ${8 * floats} }],
    push({ kernels, buffer }) {
      const x = buffer('x');
      for (let i = 0; i < 8; i++) {
        kernels.f32_dot(${floats}, x, x + ${4 * floats});
        kernels.f32_sum_squares(1000, x);
      }
    },
  };`,
);

const sums = 4096;
/** fill(to, value, bytes) and copy(to, from, bytes), each a single instruction. */
const bulkFunctions = Object.entries({ fill: [11, 0], copy: [10, 0, 0] }).map(([name, opcode]) => {
  return { name, takes: 'iii', gives: '', code: [0x20, 0, 0x20, 1, 0x20, 2, 0xfc, ...opcode] };
});
/** A program with three kernels of its own. */
const customKernel = join(folder, 'own.mjs');
writeFileSync(join(folder, 'own.wasm'), smallModule([sumFunction, ...bulkFunctions]));
writeFileSync(
  customKernel,
  `export const kernels = './own.wasm';
  export const program = {
    name: 'own', start: () => undefined, clocks: () => 20,
    tables: () => [{ name: 'w', rows: 1, columns: 4 }],
    buffers: () => [{ name: 'x', bytes: ${4 * sums} }],
    push({ userKernels, buffer }) {
      const x = buffer('x');
      userKernels.sum(${sums}, x);
      userKernels.fill(x + 60, 0, 70);
      userKernels.copy(x, x + 1024, 1024);
    },
  };`,
);

async function profile(job: Parameters<typeof a9aJob>[0]) {
  const threads: RankProfile[] = [];
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'profile') threads.push({ ...event, rank: 0 });
  };
  const sinceMs = performance.now();
  const hooks = { onEvent, signal: new AbortController().signal };
  await trainJob(a9aJob({ threads: 2, profiled: true, ...job }), hooks);
  return { threads, ms: performance.now() - sinceMs };
}

const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);
const run = await profile({ model: planted, options: {} });

const rate = { readBytes: 1e10, copyBytes: 1e10, operations: 1e10, fusedOperations: undefined };
const rates = { ...rate, chainedLoads: 1e8, randomLoads: 1e8 };

test('profile: a deliberately slow kernel ranks first and is bandwidth-bound', () => {
  const [slow, fast] = kernelRows(run.threads, { threads: 2, one: rates, all: rates });
  assert.is(slow!.name, 'f32_dot');
  assert.is(slow!.cost!.limit.by, 'bandwidth');
  assert.is(slow!.calls, 16 * 40 * 8, 'partitions, clocks, calls');
  assert.is(Math.round(slow!.cost!.bytes / slow!.calls), 8 * floats);
  assert.ok(slow!.seconds > 10 * fast!.seconds);
});

test('profile: bytes and operations of each kernel of the program are counted', async () => {
  const { threads } = await profile({ model: customKernel, options: {} });
  const rows = kernelRows(threads, { threads: 2, one: rates, all: rates }).filter(
    ({ isCustom }) => isCustom,
  );
  const counts = rows.map(({ name, calls, cost }) => {
    assert.is(calls, 16 * 20, 'partitions, clocks');
    return [name, [cost?.bytes, cost?.operations].map((all = NaN) => Math.round(all / calls))];
  });
  // Bytes are counted in cache lines, and the fill touches three.
  assert.equal(Object.fromEntries(counts), {
    sum: [4 * sums, sums],
    fill: [192, 0],
    copy: [2048, 0],
  });
});

test('profile: every thread accounts for its time', () => {
  assert.equal(run.threads.map(({ role, number }) => `${role} ${number}`).sort(), [
    'supervisor 0',
    'worker 0',
    'worker 1',
  ]);
  for (const { role, beganMs, endedMs, causes, kernels, samples } of run.threads) {
    const wall = endedMs - beganMs;
    const found = sum(Object.values(causes)) + sum(kernels.map(({ ms }) => ms));
    assert.ok(Math.abs(found - wall) < 0.01 * wall, `${role}: ${found} of ${wall} ms`);
    const runs = new Int32Array(samples.runs.slice().buffer);
    const sampled = sum([...runs].filter((_, i) => i % 2 === 1)) / 1000;
    assert.ok(
      Math.abs(sampled - wall) < 0.05 * wall,
      `${role}: samples of ${sampled} of ${wall} ms`,
    );
  }
  const main = run.threads.find(({ role }) => role === 'supervisor')!;
  const lasted = main.endedMs - main.beganMs;
  assert.ok(Math.abs(lasted - run.ms) < 0.1 * run.ms, `${lasted} of ${run.ms} ms`);
});

/** Share of the active time whose frames have a name. */
function named({ frames, nodeFrames, lanes }: Tracks): number {
  let [busy, known] = [0, 0];
  for (const { runs } of lanes) {
    for (let i = 0; i < runs.length; i += 2) {
      const frame = frames[nodeFrames[runs[i]!]!]!;
      if (['idle', 'wait'].includes(classifyFrame(frame))) continue;
      busy += runs[i + 1]!;
      if (frame[0] !== '' && frame[0] !== 'native code') known += runs[i + 1]!;
    }
  }
  return known / busy;
}

test('profile: samples resolve to function names and source files', () => {
  const sourceOf = createFrameResolver(folder);
  const lanes = buildTracks(
    run.threads.map((thread) => resolveSources(thread, sourceOf)),
    1,
  );
  assert.ok(named(lanes) > 0.95, `${named(lanes)} of busy samples`);
  const find = (name: string) => lanes.frames.find((frame) => frame[0] === name)?.[1];
  assert.is(find('runLoop'), 'src/engine/runtime/loop.ts', 'of a bundled file');
  // A sample may also catch the module while it loads.
  const own = lanes.frames.filter(([, file]) => file === 'planted.mjs');
  assert.ok(own.map(([name]) => name).includes('push'), 'of the user');
  const users = lanes.frames.filter((frame) => classifyFrame(frame) === 'user');
  assert.equal([...new Set(users.map(([, file]) => file))], ['planted.mjs']);
  const numbered = lanes.frames.filter(([name]) => /^(push|steps|run)\d+$/.test(name));
  assert.equal(numbered, [], 'names that the bundler has changed');
  assert.is(find('f32_dot'), 'assembly/linalg/vector.ts');
});

test('profile: unprofiled runs call kernels without a wrapper', () => {
  const memory = new WebAssembly.Memory({ initial: 16, maximum: 65536, shared: true });
  const module = compileKernels('release');
  assert.match(String(instantiateKernels(module, memory).f32_dot), '[native code]');
});

longTest(
  'perpetuum profile -- launch: names the straggler and writes the profile files',
  async () => {
    const out = join(folder, 'files');
    const line = ['launch', '--local', '2', '--', 'train', built('straggling-program.js')];
    const options = ['--threads', '1', '--consistency', 'bsp', '--json'];
    const run = await perpetuum([
      'profile',
      '--out',
      out,
      '--',
      ...line,
      exampleData('digits.csv.gz'),
      ...options,
    ]);
    assert.is(run.code, 0, run.err);
    const event = JSON.parse(run.out.trimEnd().split('\n').at(-1) ?? '') as {
      event: string;
      hosts: number;
      times: { role: string; threads: number; ms: number; rows: { name: string; ms: number }[] }[];
    };
    assert.is(event.event, 'profile');
    assert.is(event.hosts, 2);
    const workers = event.times.find(({ role }) => role === 'worker')!;
    assert.is(workers.threads, 2);
    const waits = workers.rows.filter(({ name }) => name.startsWith('waiting for'));
    assert.is(waits[0]!.name, 'waiting for rank 1', JSON.stringify(waits));
    assert.ok(waits[0]!.ms > 0.5 * sum(waits.map(({ ms }) => ms)));
    const page = readFileSync(join(out, 'index.html'), 'utf8');
    assert.match(page, 'rank 1, worker 0');
    for (const name of ['threads.cpuprofile', 'threads.speedscope.json']) {
      assert.match(readFileSync(join(out, name), 'utf8'), 'rank 1, worker 0');
    }
  },
);

test.run();
