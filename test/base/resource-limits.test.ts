// The default thread count, from cgroup limits, cores, memory and input size.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readResourceLimits } from '../../src/base/resource-limits.ts';
import { limits } from '../../src/base/limits.ts';
import {
  chooseThreadCount,
  chooseWorkerCount,
  chooseWorkersForShortSteps,
  evenOutWorkers,
} from '../../src/base/threads.ts';

const [MB, GB] = [2 ** 20, 2 ** 30];
const group = '/sys/fs/cgroup';
function among(files: Readonly<Record<string, string>>) {
  const { cores, memoryGroups } = readResourceLimits((path) => files[path]);
  return { cores, bytes: Math.min(...memoryGroups.map(({ bytes }) => bytes)) };
}

test('resource limits: reads the cgroup v2 limits of a container', () => {
  const files = {
    '/proc/self/cgroup': '0::/\n',
    [`${group}/memory.max`]: '536870912\n',
    [`${group}/cpu.max`]: '150000 100000\n',
  };
  assert.equal(among(files), { cores: 1.5, bytes: 512 * MB });
  const open = { ...files, [`${group}/memory.max`]: 'max\n', [`${group}/cpu.max`]: 'max 100000\n' };
  assert.equal(among(open), { cores: Infinity, bytes: Infinity });
});

test('resource limits: the tightest limit of a cgroup and its ancestors applies', () => {
  const files = {
    '/proc/self/cgroup': '0::/batch.slice/job.scope\n',
    [`${group}/batch.slice/memory.max`]: `${2 * GB}\n`,
    [`${group}/batch.slice/job.scope/memory.max`]: 'max\n',
    [`${group}/batch.slice/cpu.max`]: 'max 100000\n',
    [`${group}/batch.slice/job.scope/cpu.max`]: '400000 100000\n',
  };
  assert.equal(among(files), { cores: 4, bytes: 2 * GB });
});

test('resource limits: each kind of memory limit counts, at each level', () => {
  const kinds = [
    ['0::/a/b', group, 'memory.max'],
    ['0::/a/b', group, 'memory.high'],
    ['4:memory:/a/b', `${group}/memory`, 'memory.limit_in_bytes'],
  ];
  const levels = ['', '/a', '/a/b'];
  for (const [line, root, name] of kinds)
    for (const level of levels) {
      const loose = levels.map((other) => [`${root}${other}/${name}`, `${2 * GB}\n`] as const);
      const files = { '/proc/self/cgroup': line!, ...Object.fromEntries(loose) };
      assert.is(among({ ...files, [`${root}${level}/${name}`]: `${GB}\n` }).bytes, GB);
    }
  const hidden = {
    '/proc/self/cgroup': '4:memory:/pods/a',
    [`${group}/memory/memory.stat`]: `rss 1\nhierarchical_memory_limit ${GB}\n`,
  };
  assert.is(among(hidden).bytes, GB);
});

test('resource limits: reads cgroup v1 limits when the group path is not mounted', () => {
  const files = {
    '/proc/self/cgroup': '4:memory:/docker/4bea\n2:cpu,cpuacct:/docker/4bea\n0::/docker/4bea\n',
    [`${group}/memory/memory.limit_in_bytes`]: `${GB}\n`,
    [`${group}/cpu/cpu.cfs_quota_us`]: '200000\n',
    [`${group}/cpu/cpu.cfs_period_us`]: '100000\n',
  };
  assert.equal(among(files), { cores: 2, bytes: GB });
  const open = { ...files, [`${group}/cpu/cpu.cfs_quota_us`]: '-1\n' };
  assert.is(among(open).cores, Infinity);
  assert.equal(among({}), { cores: Infinity, bytes: Infinity }, 'a system without such groups');
});

test('threads: the count is capped by cores, memory and file size, and is at least 1', () => {
  for (const [cores, bytes, fileBytes, threads] of [
    [2, 16 * GB, Infinity, 2],
    [64, 256 * GB, Infinity, 64],
    [200, 256 * GB, Infinity, 64],
    [64, 512 * MB, Infinity, 10],
    [64, 128 * MB, Infinity, 1],
    [8, 4 * GB, Infinity, 8],
    [64, 256 * GB, 100_000, 2],
    [64, 256 * GB, 0, 1],
    [8, 16 * GB, 10 * MB, 8],
  ] as const) {
    const label = `${cores} cores, ${bytes / MB} MB, files of ${fileBytes}`;
    assert.is(chooseThreadCount({ cores, bytes, fileBytes }), threads, label);
  }
});

test('threads: the worker count grows with the cost of a step', () => {
  const { sharedStepNs } = limits;
  for (const [stepNs, workers] of [
    [0, 1],
    [sharedStepNs / 2, 1],
    [0.6 * sharedStepNs, 8],
    [sharedStepNs, 10],
    [4 * sharedStepNs, 21],
    [Infinity, 64],
  ] as const) {
    assert.is(chooseWorkerCount(stepNs, 64), workers, `${stepNs} ns`);
    assert.is(chooseWorkerCount(stepNs, 1), 1, 'never more than there are threads');
  }
  assert.equal(
    [chooseWorkerCount(sharedStepNs - 1, 2), chooseWorkerCount(sharedStepNs, 2)],
    [1, 2],
  );
});

test('threads: no worker is without a task, and their shares are even', () => {
  for (const [workers, tasks, threads, expected] of [
    [1, 16, 64, 1],
    [2, 3, 2, 2],
    [10, 16, 64, 8],
    [11, 16, 64, 16],
    [11, 16, 12, 12],
    [50, 16, 64, 16],
    [37, 128, 64, 43],
  ] as const)
    assert.is(evenOutWorkers(workers, tasks, threads), expected, `${workers} for ${tasks}`);
});

test('threads: short steps run in parallel only if the gain covers thread startup', () => {
  const { workerStepNs, workerStartNs } = limits;
  const enough = workerStartNs / workerStepNs;
  for (const [steps, share, threads, workers] of [
    [enough, 2, 2, 2],
    [enough - 1, 2, 2, 1],
    [enough, 2, 1, 1],
    [1e9, 1.9, 2, 1],
    [enough, 3.5, 64, 3],
    [1, 100, 64, 1],
    [0, 100, 64, 1],
  ] as const) {
    const work = { steps, stepNs: share * workerStepNs };
    assert.is(
      chooseWorkersForShortSteps(work, threads),
      workers,
      `${steps} steps, ${share} shares`,
    );
  }
});

test.run();
