// Kernels one by one: each has data to be timed on, and is as fast as it can be where memory is the limit.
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

test('profile kernels: the data of every case is right for its kernel, which does some work on it', () => {
  for (const name of Object.keys(cases) as KernelName[]) {
    const work = countWork(plain, name, lab);
    if (work !== undefined) assert.ok(work.bytes > 0 && work.bytes < 1e5, `${name} ${work.bytes}`);
  }
});

longTest(
  'profile kernels: from memory a dot product takes little more than its bytes do',
  async () => {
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
  },
);

test('profile kernels: what a step has to do is counted', () => {
  // x and y are read, y is written; a multiplication and an addition.
  assert.equal(countWork(plain, 'f32_axpy', lab), { bytes: 12, operations: 2, loads: 0 });
});

test('profile kernels: a part of a name means all kernels with it that have a case', () => {
  assert.equal(chooseKernels(['f32_dot']), ['f32_dot']);
  assert.ok(chooseKernels(['mf_']).includes('mf_block'));
  assert.equal(chooseKernels(['f64_dot', 'f64_']).filter((name) => name === 'f64_dot').length, 1);
  assert.throws(() => chooseKernels(['f32_dott']), /did you mean f32_dot\?/);
  assert.throws(() => chooseKernels(['ids_slots']), /no benchmark case/);
});

test.run();
