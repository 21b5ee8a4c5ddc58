// The two tables of a profile: the time of threads, and kernels against the machine.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { KernelTimes } from '../../../src/engine/memory/kernel-meter.ts';
import { formatSignificant } from '../../../src/tools/profiler/format.ts';
import { kernelRows } from '../../../src/tools/profiler/kernel-rows.ts';
import { profileText } from '../../../src/tools/profiler/text.ts';
import { timeColumns } from '../../../src/tools/profiler/times.ts';
import { createThreadProfile } from '../../helpers/profiles.ts';
import type { MachineLimits, Rates } from '../../../src/tools/profiler/rates.ts';

const rates: Rates = {
  readBytes: 10e9,
  copyBytes: 8e9,
  operations: 16e9,
  fusedOperations: 32e9,
  chainedLoads: 1e7,
  randomLoads: 1e8,
};
/** Two threads have no more bandwidth than one. */
const machine: MachineLimits = {
  threads: 2,
  one: rates,
  all: { ...rates, operations: 32e9, fusedOperations: 64e9, randomLoads: 2e8 },
};

const kernel = (name: string, ms: number, cost?: KernelTimes['cost']): KernelTimes => {
  return { name, isCustom: cost === undefined, calls: 10, ms, cost };
};
const dot = (ms: number) =>
  kernel('f32_dot', ms, { bytes: 4e6 * ms, operations: 1e6 * ms, loads: 0 });

const threads = [
  createThreadProfile({
    ...({ rank: 0, role: 'worker', number: 0, beganMs: 0 } as const),
    kernels: [dot(500), kernel('mine', 300)],
    causes: { other: 100, waiting: 100 },
    waits: [{ target: 'worker 1', ms: 100 }],
  }),
  createThreadProfile({
    ...({ rank: 0, role: 'worker', number: 1, beganMs: 0 } as const),
    kernels: [dot(900)],
    causes: { folding: 100 },
  }),
  createThreadProfile({
    ...({ rank: 0, role: 'supervisor', number: 0, beganMs: 0 } as const),
    kernels: [kernel('cholesky', 10, { bytes: 1e3, operations: 8e7, loads: 0 })],
    causes: { idle: 990 },
  }),
];

test('kernels: rows are summed over threads and sorted by time, with their share', () => {
  const rows = kernelRows(threads, machine);
  assert.equal(
    rows.map(({ name, calls, seconds }) => [name, calls, seconds]),
    [
      ['f32_dot', 20, 1.4],
      ['mine', 10, 0.3],
      ['cholesky', 10, 0.01],
    ],
  );
  assert.is(Math.round(1000 * rows[0]!.share), Math.round((1000 * 1400) / (900 + 1000 + 10)));
});

test('kernels: the roofline uses the per-thread share of the machine', () => {
  const [shared, own, alone] = kernelRows(threads, machine);
  // 4 GB/s each, of 5 GB/s each.
  assert.equal(shared!.cost!.limit, { by: 'bandwidth', share: 0.8 });
  assert.is(own!.cost, undefined, 'nobody has said what it costs');
  // 8 Gflop/s of 32.
  assert.is(alone!.cost!.limit.by, 'arithmetic');
  assert.is(Math.round(100 * alone!.cost!.limit.share), 25);
});

test('kernels: custom kernels are listed, however little time they take', () => {
  const many = [900, 800, 700, 2].map((ms, i) => ({ ...dot(ms), name: `dot${i}` }));
  const kernels = [...many, kernel('mine', 1)];
  const [worker] = threads;
  const rows = kernelRows([{ ...worker!, kernels }], machine);
  const text = profileText({ seconds: 1, hosts: 1, times: [], kernels: rows });
  assert.match(text, /mine \(custom\)/);
  assert.match(text, /1 others/);
  assert.not.match(text, /dot3/);
});

test('times: the rows of a column sum to the total time of its threads', () => {
  const columns = timeColumns(threads);
  assert.equal(
    columns.map(({ role, threads: count, ms }) => [role, count, ms]),
    [
      ['worker', 2, 2000],
      ['supervisor', 1, 1000],
    ],
  );
  for (const { ms, rows } of columns) {
    assert.is(
      rows.reduce((sum, row) => sum + row.ms, 0),
      ms,
    );
  }
});

test('text: the largest part of the workers’ time comes first', () => {
  const causes = { starting: 600, collecting: 100 };
  const slow = createThreadProfile({ ...threads[0]!, kernels: [dot(300)], causes, waits: [] });
  const profile = { seconds: 1, hosts: 1, times: timeColumns([slow]), kernels: [] };
  const names = profileText(profile).split('\n').slice(3, 6);
  assert.equal(
    names.map((line) => line.trim().split('  ')[0]),
    ['starting threads', 'kernels', 'garbage collection'],
  );
});

test('text: shows time shares by category, and a dash for unknown values', () => {
  const profile = {
    seconds: 1,
    hosts: 1,
    times: timeColumns(threads),
    kernels: kernelRows(threads, machine),
  };
  const lines = profileText(profile).split('\n');
  const line = (start: string) => lines.find((one) => one.trim().startsWith(start))!;
  assert.match(line('time per thread'), /2 workers +main thread/);
  assert.match(line('kernels'), /85.0% +1.0%/);
  assert.match(line('waiting for worker 1'), /5.0%/);
  assert.match(line('idle'), /99.0%/);
  assert.match(line('f32_dot'), /20 +1.40 +73.3% +5.6 GB +1,400 +4.00 +1.00 +80% bandwidth/);
  assert.match(line('mine (custom)'), /10 +0.30 +15.7%( +–){5}/);
  const above = profile.kernels.map(({ cost, ...row }) => {
    return {
      ...row,
      ...(cost && { cost: { ...cost, limit: { share: 9, by: 'arithmetic' } as const } }),
    };
  });
  assert.match(profileText({ ...profile, kernels: above }), /over 100%: skips zeros/);
});

test('formatSignificant rounds to three digits and preserves the magnitude', () => {
  assert.equal([999.7, 99.97, 0.1234, 2e-7, 12345].map(formatSignificant), [
    '1000',
    '100',
    '0.123',
    '0.00',
    '12345',
  ]);
});

test.run();
