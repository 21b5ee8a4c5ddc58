// A kernel against another version of it: noise does not change the verdict, and a commit brings its own sources.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  toComparisonEvents,
  formatComparison,
  formatRegressions,
} from '../../../src/tools/profiler/custom/against-text.ts';
import {
  classifyChange,
  compareFiles,
  medianInterval,
  type FileComparison,
} from '../../../src/tools/profiler/custom/against.ts';
import { packageFolder } from '../../helpers/command.ts';

// A folder with a compiler, which is looked for in the project of the file.
const folder = mkdtempSync(join(packageFolder, 'build/test/against-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));

const noise = [0, 0.02, -0.03, 0.01, -0.01, 0.4, 0.015, -0.02, 0.005, -0.3, 0.01];

test('change: the median interval ignores one outlier on each side', () => {
  const { median, low, high } = medianInterval(noise);
  assert.equal([median, low, high], [0.005, -0.03, 0.02]);
});

test('change: noise neither causes nor hides a reported difference', () => {
  const verdict = (factor: number) =>
    classifyChange(noise.map((off) => factor * (1 + off))).verdict;
  assert.is(verdict(1), 'no difference');
  assert.is(verdict(1.02), 'no difference');
  assert.is(verdict(1.1), 'slower');
  assert.is(verdict(0.9), 'faster');
  // Certain, but too small to matter.
  assert.is(classifyChange(noise.map(() => 1.004)).verdict, 'no difference');
});

const repeat = (times: number) => `
import { step } from './step';
export function sums(n: i32, x: usize): f32 {
  let sum: f32 = 0;
  for (let k = 0; k < ${times}; k++) {
    for (let i = 0; i < n; i++) sum += step(load<f32>(x + (<usize>i << 2)));
  }
  return sum;
}
`;
const step = (factor: number) => `export function step(x: f32): f32 { return x * ${factor}; }\n`;
const git = (...args: readonly string[]) =>
  execFileSync('git', ['-C', folder, '-c', 'user.name=a', '-c', 'user.email=a@b', ...args]);

let compared: FileComparison;

test('against: builds the baseline kernel and its imports from the given commit', async () => {
  const file = join(folder, 'sums.kernel.ts');
  writeFileSync(file, repeat(1));
  writeFileSync(join(folder, 'step.ts'), step(2));
  git('init', '-q');
  git('add', '.');
  git('commit', '-q', '-m', 'first');
  writeFileSync(file, `${repeat(8)}export function other(n: i32): void {}\n`);
  writeFileSync(join(folder, 'step.ts'), step(0.5));
  const annotations = new Map([['n', '4096']]);
  compared = await compareFiles({ file, names: [], annotations }, 'HEAD', 3);
  assert.equal(compared.fresh, ['other']);
  const [change] = compared.kernels;
  const { by, verdict } = change!.sizes[0]!;
  assert.is(verdict, 'slower');
  assert.ok(by.median > 3 && by.median < 14, `eight times the work takes ${by.median} more`);
  // Eight times half of x, against twice x once.
  const { comparison } = change!;
  assert.ok(!comparison.same && Math.abs(comparison.actual / comparison.expected - 2) < 0.01);
});

test('against: reports a regression as a table, as JSON and as a CI failure', () => {
  assert.match(
    formatComparison(compared, 'HEAD'),
    /sums, n 4096, against HEAD: .*slower\nDIFFERENT RES/s,
  );
  const event = toComparisonEvents(compared, 'HEAD')[0] as {
    sizes: { verdict: string }[];
  };
  assert.is(event.sizes[0]!.verdict, 'slower');
  assert.match(
    formatRegressions(compared, 0.05) ?? '',
    /more than 5%: sums by \+\d+\.\d% with 16 KiB/,
  );
  assert.is(formatRegressions(compared, 20), 'Different results: sums.\n');
  const kernels = compared.kernels.map((change) => ({ ...change, comparison: { same: true } }));
  assert.is(formatRegressions({ ...compared, kernels }, 20), undefined);
});

test('against: rejects a baseline that is neither a file nor a commit', async () => {
  const asked = { file: join(folder, 'sums.kernel.ts'), names: [], annotations: new Map() };
  const captureError = async (other: string) => compareFiles(asked, other).then(() => '', String);
  assert.match(await captureError('nothing'), /nothing is neither a file nor a commit/);
  assert.match(await captureError('--all'), /--all is neither a file nor a commit/);
  assert.match(await captureError('gone.kernel.ts'), /gone.kernel.ts does not exist/);
});

test.run();
