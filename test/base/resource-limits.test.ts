// Threads by default: the limits by control groups, cores, memory and files.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readResourceLimits } from '../../src/base/resource-limits.ts';
import { limits } from '../../src/base/limits.ts';
import {
  chooseThreadCount,
  chooseWorkerCount,
  chooseWorkersForShortSteps,
} from '../../src/base/threads.ts';

const [MB, GB] = [2 ** 20, 2 ** 30];
const group = '/sys/fs/cgroup';
const among = (files: Readonly<Record<string, string>>) =>
  readResourceLimits((path) => files[path]);

test('allowance: a container of version 2 has limits at the top of what it sees', () => {
  const files = {
    '/proc/self/cgroup': '0::/\n',
    [`${group}/memory.max`]: '536870912\n',
    [`${group}/cpu.max`]: '150000 100000\n',
  };
  assert.equal(among(files), { cores: 1.5, bytes: 512 * MB });
  const open = { ...files, [`${group}/memory.max`]: 'max\n', [`${group}/cpu.max`]: 'max 100000\n' };
  assert.equal(among(open), { cores: Infinity, bytes: Infinity });
});

test('resource limits: a service has the minimum of its own limits and of those around it', () => {
  const files = {
    '/proc/self/cgroup': '0::/batch.slice/job.scope\n',
    [`${group}/batch.slice/memory.max`]: `${2 * GB}\n`,
    [`${group}/batch.slice/job.scope/memory.max`]: 'max\n',
    [`${group}/batch.slice/cpu.max`]: 'max 100000\n',
    [`${group}/batch.slice/job.scope/cpu.max`]: '400000 100000\n',
  };
  assert.equal(among(files), { cores: 4, bytes: 2 * GB });
});

test('allowance: version 1, where a container does not see the path of its group', () => {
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

test('threads: by cores, memory and files, and always one', () => {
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

test('threads: a run has as many workers as its steps are worth', () => {
  const { sharedStepNs, workerStepNs } = limits;
  for (const [stepNs, workers] of [
    [0, 1],
    [sharedStepNs - 1, 1],
    [sharedStepNs, Math.floor(sharedStepNs / workerStepNs)],
    [20 * workerStepNs, 20],
    [Infinity, 64],
  ] as const) {
    assert.is(chooseWorkerCount(stepNs, 64), workers, `${stepNs} ns`);
    assert.is(chooseWorkerCount(stepNs, 1), 1, 'never more than there are threads');
  }
});

test('threads: short steps are shared only if that saves the start of another thread', () => {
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
