// Built-in kernel benchmarks: valid input data, work counts and memory bandwidth.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { KernelName } from '../../../src/engine/memory/signatures.ts';
import { readPackageFile } from '../../../src/base/package-files.ts';
import { cases } from '../../../src/tools/profiler/cases.ts';
import { KernelLab } from '../../../src/tools/profiler/kernel-lab.ts';
import { chooseKernels, timeKernels } from '../../../src/tools/profiler/kernels.ts';
import { countWork, type KernelTimes } from '../../../src/tools/profiler/measure-kernels.ts';
import { readModule } from '../../../src/engine/wasm/module.ts';
import { longTest } from '../../helpers/long.ts';

// The plain build: its kernels are those whose work is counted.
process.env['PERPETUUM_KERNELS'] = 'release';
const lab = new KernelLab(64 * 2 ** 20);
const plain = readModule(new Uint8Array(readPackageFile('../wasm/kernels.release.wasm')));

test('profile kernels: every benchmark case runs and touches a plausible number of bytes', () => {
  for (const name of Object.keys(cases) as KernelName[]) {
    const work = countWork(plain, name, lab);
    if (work !== undefined) assert.ok(work.bytes > 0 && work.bytes < 1e5, `${name} ${work.bytes}`);
  }
});

longTest('profile kernels: a large dot product runs close to memory bandwidth', async () => {
  const results: KernelTimes[] = [];
  const isNear = ({ sizes }: KernelTimes) => Math.abs(Math.log(sizes.at(-1)!.limit!.share)) < 0.9;
  // Other programs use the memory, too: the measurement is good when they left some in one of three.
  while (results.length < 3 && !results.some(isNear)) {
    await timeKernels(['f32_dot'], (times) => results.push(times));
  }
  const [{ sizes }] = results.slice(-1) as [KernelTimes];
  const { limit, ns, scalarNs = 0 } = sizes.at(-1)!;
  assert.is(limit?.by, 'bandwidth');
  const share = limit?.share ?? 0;
  assert.ok(share > 1 / 2.5 && share < 2.5, `${share} of the bandwidth`);
  assert.ok(ns > 0.01 && ns < 20, `${ns} ns`);
  assert.ok(scalarNs / ns > 0.8, 'vectors do not make it slower');
  assert.ok(sizes[0]!.ns < ns, 'a cache is faster than memory');
});

test('profile kernels: counts bytes and operations per element', () => {
  // x and y are read, y is written; a multiplication and an addition.
  assert.equal(countWork(plain, 'f32_axpy', lab), { bytes: 12, operations: 2, loads: 0 });
});

test('profile kernels: a partial name selects all matching kernels with a benchmark', () => {
  assert.equal(chooseKernels(['f32_dot']), ['f32_dot']);
  assert.ok(chooseKernels(['mf_']).includes('mf_block'));
  assert.equal(chooseKernels(['f64_dot', 'f64_']).filter((name) => name === 'f64_dot').length, 1);
  assert.throws(() => chooseKernels(['f32_dott']), /did you mean f32_dot\?/);
  assert.throws(() => chooseKernels(['ids_slots']), /no benchmark case/);
});

test.run();
