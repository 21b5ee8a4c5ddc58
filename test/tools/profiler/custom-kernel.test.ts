// Profiler hints: each deliberately inefficient kernel gets the matching hint, and a well-written one gets none.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { suggestHints } from '../../../src/tools/profiler/custom/hints.ts';
import type { SizeMeasurement } from '../../../src/tools/profiler/custom/measure.ts';
import { profileFile, type FileProfile } from '../../../src/tools/profiler/custom/profile-file.ts';
import { useBaselineCompiler } from '../../helpers/baseline-compiler.ts';
import { built, packageFolder, startScript } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';

// Kernels are timed in another process.
useBaselineCompiler();

// A folder with a compiler, which is looked for in the project of the file.
const folder = mkdtempSync(join(packageFolder, 'build/test/kernels-'));
const file = join(folder, 'planted.kernel.ts');

const loads = 'load<f32>(x + (<usize>i << 2))';
const planted = `
export function scalar(n: i32, x: usize, y: usize): f32 {
  let sum: f32 = 0;
  for (let i = 0; i < n; i++) sum += ${loads} * load<f32>(y + (<usize>i << 2));
  return sum;
}
export function single(n: i32, x: usize, y: usize): f32 {
  let sum = f32x4.splat(0);
  for (const end = x + (<usize>n << 2); x < end; x += 16, y += 16) {
    sum = f32x4.add(sum, f32x4.mul(v128.load(x), v128.load(y)));
  }
  return f32x4.extract_lane(sum, 0) + f32x4.extract_lane(sum, 1) +
    f32x4.extract_lane(sum, 2) + f32x4.extract_lane(sum, 3);
}
export function good(n: i32, x: usize, y: usize): f32 {
  let a = f32x4.splat(0), b = a, c = a, d = a;
  for (const end = x + (<usize>n << 2); x < end; x += 64, y += 64) {
    a = f32x4.add(a, f32x4.mul(v128.load(x), v128.load(y)));
    b = f32x4.add(b, f32x4.mul(v128.load(x, 16), v128.load(y, 16)));
    c = f32x4.add(c, f32x4.mul(v128.load(x, 32), v128.load(y, 32)));
    d = f32x4.add(d, f32x4.mul(v128.load(x, 48), v128.load(y, 48)));
  }
  const sum = f32x4.add(f32x4.add(a, b), f32x4.add(c, d));
  return f32x4.extract_lane(sum, 0) + f32x4.extract_lane(sum, 1) +
    f32x4.extract_lane(sum, 2) + f32x4.extract_lane(sum, 3);
}
export function good_plain(n: i32, x: usize, y: usize): f32 { return scalar(n, x, y); }
export function halved(n: i32, x: usize, y: usize): f32 { return scalar(n >> 1, x, y); }
export function halved_plain(n: i32, x: usize, y: usize): f32 { return scalar(n, x, y); }
/** @profile columns=256 */
export function across(n: i32, columns: i32, x: usize): f32 {
  let sum: f32 = 0;
  for (let j = 0; j < columns; j++) {
    for (let i = 0; i < n; i++) sum += load<f32>(x + (<usize>(i * columns + j) << 2));
  }
  return sum;
}
export function roots(n: i32, x: usize): void {
  for (const end = x + (<usize>n << 2); x < end; x += 16) {
    v128.store(x, f32x4.sqrt(f32x4.abs(v128.load(x))));
  }
}
/** @profile rows=256 columns=64 stride=67 */
export function shifted(rows: i32, columns: i32, stride: i32, x: usize, out: usize): void {
  for (let i = 0; i < rows; i++, x += <usize>stride << 2) {
    let at = x, to = out;
    for (const end = x + (<usize>columns << 2); at < end; at += 16, to += 16) {
      v128.store(to, f32x4.add(v128.load(to), f32x4.mul(v128.load(at), v128.load(at))));
    }
  }
}
/** @profile rank=8 v=f32[columns*rank] sums=f32[rank] */
export function factors(rows: i32, columns: i32, rank: i32, rowStart: usize, index: usize, v: usize, sums: usize): void {
  for (let i = 0; i < rows; i++) {
    for (let f = 0; f < rank; f++) {
      let sum: f32 = 0;
      for (let j = load<i32>(rowStart + 4 * i); j < load<i32>(rowStart + 4 * i + 4); j++) {
        sum += load<f32>(v + 4 * (load<i32>(index + 4 * j) * rank + f));
      }
      store<f32>(sums + 4 * f, sum);
    }
  }
}
export function positive(n: i64, x: usize): i64 {
  let count: i64 = 0;
  for (let i: i64 = 0; i < n; i++) if (load<f32>(x + (<usize>i << 2)) > 0) count++;
  return count;
}
export function positive_plain(n: i64, x: usize): i64 { return positive(n, x); }
export function beyond(n: i32, x: usize): void {
  for (let i = 0; i <= n; i++) store<f32>(x + (<usize>i << 2), 1);
}
/** @profile out=f32[8] */
export function far_beyond(n: i32, out: usize): void {
  for (let i = 0; i < n; i++) store<f32>(out + (<usize>i << 2), 1);
}
export function divided(n: i32, by: f32, x: usize, y: usize): void {
  for (let i = 0; i < 4 * n; i += 16) v128.store(y + i, f32x4.div(v128.load(x + i), f32x4.splat(by)));
}
/** @profile columns=500 rank=16 v=f32[columns*rank] sums=f32[rank] */
export function short_rows(n: i32, rank: i32, index: usize, v: usize, sums: usize): f32 {
  let pairs = f32x4.splat(0);
  memory.fill(sums, 0, 4 * rank);
  for (let j = 0; j < n; j++) {
    const row = v + 4 * rank * load<i32>(index + 4 * j);
    for (let f = 0; f < 4 * rank; f += 16) {
      pairs = f32x4.add(pairs, f32x4.mul(v128.load(row + f), v128.load(sums + f)));
      v128.store(sums + f, f32x4.add(v128.load(row + f), v128.load(sums + f)));
    }
  }
  return f32x4.extract_lane(pairs, 0);
}
`;

const annotations = new Map([['n', '8192']]);
const profileRequest = { file, names: [] as readonly string[], columns: 100, annotations };
let profiled: FileProfile | undefined;

/** The report of a kernel, from its name to the next one. */
function extractReport(name: string, { text, kernels } = profiled!): string {
  const starts = kernels.map((kernel) => text.search(new RegExp(`^${kernel.name}(,|$)`, 'm')));
  const at = kernels.findIndex((kernel) => kernel.name === name);
  return text.slice(starts[at], starts[at + 1]);
}

/** Measures again when something else has slowed the machine down in that moment. */
async function awaitReport(name: string, expected: RegExp): Promise<string> {
  let text = extractReport(name);
  for (let tries = 1; tries < 3 && !expected.test(text); tries++) {
    text = extractReport(name, await profileFile({ ...profileRequest, names: [name] }, new Map()));
  }
  return text;
}

test.before(async () => {
  writeFileSync(file, planted);
  profiled = await profileFile(profileRequest, new Map());
});
test.after(() => rmSync(folder, { recursive: true, force: true }));

const hints = [
  ['scalar', /line 4: not vectorized/],
  ['single', /line 10: one accumulator/],
  ['across', /line 34: x is read with a stride of 1024 bytes/],
  ['divided', /line 78: a division in the loop/],
  ['shifted', /line 48: unaligned: vectors of x/],
  [
    'factors',
    /line 5[89]: the loop gathers the same rows of v each time, shifted by 4 bytes: interchange/,
  ],
] as const;

for (const [name, hint] of hints) {
  test(`profile kernel: ${name} gets the hint for its fault`, async () => {
    const text = await awaitReport(name, hint);
    assert.match(text, hint);
    const others = hints.filter((each) => each[0] !== name && each[0] !== 'scalar');
    for (const [, other] of others) {
      assert.not.match(text, new RegExp(other.source.replace(/^line \d+: /, '')));
    }
  });
}

test('profile kernel: roots of varying values and short vector loops get no hint', () => {
  for (const name of ['roots', 'short_rows']) assert.match(extractReport(name), /No hints/);
});

test('profile kernel: a gather from an L1-sized array is not flagged as random access', () => {
  assert.not.match(extractReport('factors'), /random access/);
});

test('profile kernel: an optimized SIMD kernel gets no hint and matches its reference', async () => {
  const text = await awaitReport('good', /No hints/);
  assert.match(text, /No hints/);
  assert.match(text, /Same results as good_plain/);
  const event = profiled!.events[profiled!.kernels.findIndex(({ name }) => name === 'good')];
  const { sizes } = event as { readonly sizes: readonly SizeMeasurement[] };
  assert.ok(
    sizes.every(({ ns, scalarNs = 0 }) => scalarNs > ns),
    'vectors are faster',
  );
  assert.match(text, /100 +\d|good_plain +GB\/s/);
});

test('profile kernel: flags results that differ from the reference, and out-of-bounds writes', () => {
  assert.match(
    extractReport('halved'),
    /WRONG: the result is \S+ in halved; expected \S+ \(halved_plain\)/,
  );
  assert.match(
    extractReport('beyond'),
    /WRONG: line \d+ writes 4 bytes after x, which has 32768 bytes/,
  );
  assert.match(
    extractReport('far_beyond'),
    /writes 4 bytes after out, which has 32 bytes.*\n.*--set out=/,
  );
});

test('profile kernel: supports 64-bit integers', () => {
  assert.match(extractReport('positive'), /Same results as positive_plain/);
});

test('profile kernel: shows the time share and instructions of each source line', () => {
  assert.match(
    extractReport('single'),
    /\d+% +10 +sum = f32x4\.add\(.*\n +v128\.load v128\.load f32x4\.mul/,
  );
});

test('profile kernel: an unrolled loop counts as sequential access', () => {
  const access = {
    site: 0,
    name: 'v128.load',
    region: 'x',
    bytes: 16,
    writes: false,
    count: 9,
    split: 0,
    passes: 1,
  };
  const accesses = Array.from({ length: 4 }, () => ({ ...access, distance: 64 }));
  const loop = { line: 1, share: 1, names: ['f32x4.add'], accumulators: 4, slowLines: [] };
  const limit = { by: 'arithmetic', share: 0.3 } as const;
  const hints = (seen: typeof accesses) =>
    suggestHints({ loops: [{ ...loop, accesses: seen }], limit });
  assert.equal(hints(accesses), []);
  assert.match(hints(accesses.slice(0, 1))[0]?.text ?? '', /a stride of 64 bytes/);
});

longTest(
  'profile kernel --watch: shows errors with their location, continues, and compares',
  async () => {
    const own = join(folder, 'own.kernel.ts');
    const write = (factor: string) =>
      writeFileSync(
        own,
        `export function f(n: i32, x: usize): f32 {\n  let s: f32 = 0;\n` +
          `  for (let i = 0; i < n; i++) s += ${loads} * ${factor};\n  return s;\n}\n`,
      );
    write('2');
    const args = ['profile', 'kernel', own, '--watch', '--set', 'n=4096'];
    const { child, waitForText, ended } = startScript(built('cli.js'), args);
    let said = '';
    const refused = new Promise<void>((resolve) => {
      child.stderr!.on('data', (text: Buffer) => {
        said += text.toString();
        if (said.includes('does not compile')) resolve();
      });
    });
    await waitForText('Optimization hints');
    write('nothing');
    await refused;
    write('3');
    await waitForText('as fast as before');
    child.kill('SIGTERM');
    const { out, err } = await ended;
    assert.match(err + out, /own\.kernel\.ts\(3,\d+\)/, 'the place of the error');
    assert.match(out, /WRONG: the result is .* in f; expected .* \(the first version\)/);
    assert.match(out, /f: \d+\.\d+ × as fast as before, \d+\.\d+ × as fast as the first version/);
  },
);

test.run();
