// Built-in models get their buffers as typed properties: see src/models/core/solver/typed-program.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readTree } from './helpers/source-tree.ts';

/** The mechanism itself, and users' programs, which have the released interface. */
const exempt = [
  'src/models/core/solver/broadcast.ts',
  'src/models/core/solver/typed-program.ts',
  'src/models/core/train/run.ts',
  'src/models/custom/',
];

const lookUps: readonly (readonly [RegExp, string])[] = [
  [/\bbuffer\(|\.buffer\.bind\b/, 'ctx.buffers.NAME'],
  [/\bplan\.buffers\b/, 'the `buffers` of the result of `run`'],
  [/\bctx\.share\(/, 'ctx.shareArray'],
];

const findLookUps = (code: string) => lookUps.filter(([pattern]) => pattern.test(code));

test('tidy: the scan finds look-ups of buffers, but not typed buffers', () => {
  for (const code of ['ctx.buffer(name)', 'run.plan.buffers[name]', 'ctx.share(name, 0, 8)'])
    assert.is(findLookUps(code).length, 1, code);
  assert.equal(findLookUps('ctx.shareArray(ctx.buffers.sums); viewBuffer(array.buffer)'), []);
});

test('tidy: no built-in model looks a buffer up by string', () => {
  const files = readTree().filter(
    ({ path }) =>
      /^src\/models\/.*\.ts$/.test(path) && !exempt.some((start) => path.startsWith(start)),
  );
  assert.ok(files.length > 100, `${files.length} files`);
  const problems = files.flatMap(({ path, code }) =>
    findLookUps(code).map(
      ([pattern, instead]) => `${path} has ${pattern.exec(code)![0]}: use ${instead}`,
    ),
  );
  assert.equal(problems, []);
});

test.run();
