// `ctx.kernels` of custom programs against every released signature.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readSignatures } from '../../build/kernels/signatures.mjs';
import { createMemory } from '../../src/engine/memory/arena.ts';
import { compileKernels, instantiateKernels } from '../../src/engine/memory/kernels.ts';
import {
  compileFrozenKernels,
  instantiatePublicKernels,
} from '../../src/engine/memory/public-kernels.ts';
import type { PublicKernels } from '../../src/engine/memory/public-signatures.ts';
import { releasedArities } from '../../src/engine/memory/released-kernels.ts';
import type { Kernels } from '../../src/engine/memory/signatures.ts';
import { longTest } from '../helpers/long.ts';

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** Each line has the last release with a signature, and the signature. A kernel's lines are in the order of releases. */
const released = Array.from(
  read('test/testdata/released-kernels.txt').matchAll(/^(\w+) ((\w+)\((.*)\).*)$/gm),
  ([, release, text, name, list]) => ({
    release,
    text: text!,
    name: name!,
    arity: list!.split(',').length,
  }),
);
const current = readSignatures((path) => read(`assembly/${path}.ts`));
const stable = Array.from(
  read('src/engine/memory/public-signatures.ts').matchAll(/readonly (\w+): (\(.*\)) =>/g),
  ([, name, list]) => ({ name: name!, call: name + list!.replaceAll(': number', '') }),
);

const memory = createMemory(2 ** 21);
const kernels = instantiateKernels(compileKernels('release'), memory);
const [x, y, z] = [2 ** 20, 2 ** 20 + 64, 2 ** 20 + 128];

/** Public kernels that compute nothing, and return the name of the export that a call reaches. */
function traceCalls(): Record<string, (...args: number[]) => unknown> {
  const trace = (exports: object) =>
    Object.fromEntries(
      Object.keys(exports).map((name) => [name, () => name]),
    ) as unknown as Kernels;
  const library = trace({ ...kernels, new_internal_kernel: undefined });
  return instantiatePublicKernels(compileFrozenKernels(), { kernels: library, memory }, trace);
}

test('released kernels: a deprecated signature runs in the frozen module, and a stable one in the library', () => {
  const traced = traceCalls();
  const { exports } = new WebAssembly.Instance(compileFrozenKernels(), { env: { memory } });
  const broken = released.filter(({ name, arity, text }) => {
    const reached = String(traced[name]!(...Array<number>(arity).fill(x)));
    const frozen = exports[reached] as (() => number) | undefined;
    if (frozen !== undefined) return frozen.length !== arity;
    return (
      !stable.some((each) => each.name === name) || !current.some((each) => each.text === text)
    );
  });
  assert.equal(broken, []);
  assert.equal(
    stable.filter(({ name }) => name in exports),
    [],
  );
});

longTest('released kernels: the release commits compile to the committed frozen module', () => {
  const { status, stderr } = spawnSync(process.execPath, ['build/kernels/freeze.mjs', '--check'], {
    cwd: new URL('../../', import.meta.url),
    encoding: 'utf8',
  });
  assert.is(status, 0, stderr);
});

test('released kernels: versions with the same number of arguments are told apart', () => {
  const traced = traceCalls();
  const call = (name: string, length: number, ...first: number[]) =>
    String(traced[name]!(...Array.from({ length }, (_, i) => first[i] ?? x)));
  assert.is(call('logistic_gram', 11, 1, 9, 2), 'logistic_gram_1e4a981');
  assert.is(call('logistic_gram', 11, 1, 9, 0), 'logistic_gram_2076bdf8');
  assert.is(call('logistic_gram', 11, 1, 9, 0.01), 'logistic_gram_2076bdf8');
  assert.match(call('logistic_gram', 11, 1, 9, -(2 ** 31)), /^logistic_gram(_11)?$/);
  assert.is(call('softmax_curvature', 16, 1, 9, 2), 'softmax_curvature_2076bdf8');
  assert.is(call('softmax_curvature', 15, 1, 9, 2), 'softmax_curvature_15');
  assert.is(call('table_profile', 12, x, y, z, 44, -1), 'table_profile_6108e216');
});

test('released kernels: custom programs see only the released signatures', () => {
  const expected: Record<string, number[]> = {};
  for (const { name, arity } of released)
    expected[name] = [...new Set([...(expected[name] ?? []), arity])];
  assert.equal(releasedArities, expected);
  assert.equal(Object.keys(traceCalls()).sort(), Object.keys(expected).sort());
});

test('released kernels: both signatures of one name compute their results', () => {
  const all: PublicKernels = instantiatePublicKernels(compileFrozenKernels(), { kernels, memory });
  const values = new Float32Array(memory.buffer, y, 2);
  new Int32Array(memory.buffer, x).set([1, 0]);
  values.set([2, 3]);
  new Float64Array(memory.buffer, z).set([10, 100, 1, 50]);
  all.entries_standardize(2, x, y, z);
  assert.equal([...values], [200, 30]);
  all.entries_standardize(2, x, y, z + 16, z, y);
  assert.equal([...values], [15_000, 290]);
});

test('released kernels: the manual lists the stable ones', () => {
  const calls = stable.map(({ call }) => call);
  const documented = read('docs/kernels/writing.md').match(/(?<=`)[fi]\d\d_\w+\(.*?\)/g);
  assert.equal(documented?.sort(), calls.sort());
  const live = current.map(({ name, parameters }) => `${name}(${parameters.join(', ')})`);
  assert.equal(
    calls.filter((call) => !live.includes(call)),
    [],
  );
});

test('released kernels: the constants of the two modules do not overlap', () => {
  const findConstants = (module: WebAssembly.Module) => {
    const blank = createMemory(2 ** 21);
    instantiateKernels(module, blank);
    const bytes = new Uint8Array(blank.buffer, 0, 2 ** 16);
    return [bytes.findIndex(Boolean), bytes.findLastIndex(Boolean)].map((at) => at >> 14);
  };
  assert.equal(findConstants(compileKernels('debug')), [0, 0]);
  assert.equal(findConstants(compileFrozenKernels()), [1, 1]);
});

test.run();
