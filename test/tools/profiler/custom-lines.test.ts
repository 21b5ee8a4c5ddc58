// Shares of lines whose cost is known, since each addition waits for the one before it; and kernels that fail.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeSiteShares } from '../../../src/tools/profiler/custom/lines.ts';
import { profileFile } from '../../../src/tools/profiler/custom/profile-file.ts';
import { opcodes } from '../../../src/engine/wasm/opcodes.ts';
import { useBaselineCompiler } from '../../helpers/baseline-compiler.ts';
import { packageFolder } from '../../helpers/command.ts';

// Kernels are timed in another process.
useBaselineCompiler();

// A folder with a compiler, which is looked for in the project of the file.
const folder = mkdtempSync(join(packageFolder, 'build/test/lines-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));

const file = join(folder, 'known.kernel.ts');
writeFileSync(
  file,
  `/** Steps of 10, 30 and 60%. */
export function loops(n: i32, x: usize): f32 {
  const once = n << 1;
  let a = load<f32>(x);
  for (let i = 0; i < n; i++) a = a * 0.5 + 1;
  for (let i = 0; i < n + once; i++) a = a * 0.5 + 1;
  for (let i = 0; i < 3 * once; i++) a = a * 0.5 + 1;
  return a;
}
/** Steps of 25 and 75%. */
export function lines(n: i32, x: usize): f32 {
  let a = load<f32>(x);
  for (let i = 0; i < n; i++) {
    a = a * 0.5 + 1;
    a = ((a * 0.5 + 1) * 0.5 + 1) * 0.5 + 1;
  }
  return a;
}
export function astray(n: i32, x: usize): void {
  for (let i = 0; i < n; i++) {
    store<f32>(x + 4 * i, load<f32>(x + (<usize>i << 24)));
  }
}
export function endless(n: i32, x: usize): i32 {
  let i = 0;
  while (i < n) {
    if (load<f32>(x) < 10) continue;
    i++;
  }
  return i;
}
export function divides(n: i32, x: usize): i32 {
  let sum = 0;
  for (let i = n; i >= 0; i--) sum += n / i;
  return sum;
}
export function wide(rows: i32, out: usize): void {
  for (let i = 0; i < rows; i++) store<f32>(out + (<usize>i << 8), 1);
}
`,
);
const annotations = new Map([['n', '4096']]);
const profile = (name: string) =>
  profileFile({ file, names: [name], columns: 100, annotations }, new Map());

type Line = {
  readonly line: number;
  readonly share: number;
  readonly between: readonly [number, number];
  readonly isEstimate: boolean;
};

const known = [
  ['loops', { 3: 0, 5: 0.1, 6: 0.3, 7: 0.6 }],
  ['lines', { 14: 0.25, 15: 0.75 }],
] as const;

for (const [name, shares] of known) {
  test(`profile kernel: per-line time shares of ${name} are accurate within 5 points`, async () => {
    const [event] = (await profile(name)).events as readonly [{ readonly lines: readonly Line[] }];
    for (const [line, share] of Object.entries(shares)) {
      const found = event.lines.find((each) => each.line === Number(line));
      const [least, most] = found?.between ?? [0, 0];
      const [from, to] = found?.isEstimate ? [least, most] : [found?.share ?? 0, found?.share ?? 0];
      const isRight = share >= from - 0.05 && share <= to + 0.05;
      assert.ok(isRight, `line ${line}: ${from} to ${to} for ${share}`);
    }
  });
}

test('time shares are measured per loop and estimated for the lines within it', () => {
  const add = { at: 0, opcode: opcodes.get(146)!, numbers: [], bytes: new Uint8Array() };
  const sites = [1, 1, 2].map((loop, i) => ({ source: 'a', line: i + 1, loop, code: [add] }));
  const byLine = { counts: [600, 200, 2400], isReliable: true };
  const shares = (isReliable: boolean) =>
    computeSiteShares(sites, [1, 1, 2], {
      byLoop: { counts: [0, 1000, 3000], isReliable },
      byLine,
    });
  const [first, second, third] = shares(true);
  const error = 3 * Math.sqrt((0.25 * 0.75) / 4000);
  // By samples the first line has three quarters of its loop, by instructions a half.
  const expectedLine = (share: number, least: number, most: number, isEstimate: boolean) => {
    return { share, between: [least - error, most + error], isEstimate };
  };
  assert.equal(first, expectedLine(0.1875, 0.125, 0.1875, true));
  assert.equal(second, expectedLine(0.0625, 0.0625, 0.125, true));
  assert.equal(third, expectedLine(0.75, 0.75, 0.75, false));
  assert.ok(
    shares(false).every(({ isEstimate }) => isEstimate),
    'too few samples',
  );
});

const faults = [
  ['astray', /astray reads outside linear memory in line 21 of known.kernel.ts/],
  ['endless', /endless does not terminate: it is stuck in the loop in line \d+ of known/],
  ['divides', /divides trapped in line 34 of known.kernel.ts: divide by zero/],
  ['wide', /wide writes far outside out, and fails on more data\nspecify its length: --set out=/],
] as const;

for (const [name, wanted] of faults) {
  test(`profile kernel: reports the cause and location of the failure in ${name}`, async () => {
    const error = (await profile(name).catch((thrown: unknown) => thrown)) as Error;
    assert.match(error.message, wanted);
    assert.is((error as { code?: string }).code, 'ERR_PROGRAM');
  });
}

test.run();
