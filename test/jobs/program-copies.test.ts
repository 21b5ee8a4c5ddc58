// Hosts with separate disks compare their copies of a program, and of the files that it reads.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { World } from '../../src/base/world.ts';
import { verifyProgramCopies } from '../../src/jobs/custom/program-copies.ts';
import type { Job, JobEvent } from '../../src/jobs/job.ts';
import { built, withFolder } from '../helpers/command.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

const emptyModule = '\0asm\x01\0\0\0';

const formatProgram = (definer: string, fields: string) => `
  import { readdirSync, readFileSync } from 'node:fs';
  import { ${definer} } from '${pathToFileURL(built('index.js')).href}';
  import {
    step,
  } from "./lib/step.mjs";
  import './effect.mjs';
  import '#mapped';
  // import './retired.mjs';
  await import (\`./late.mjs\`);
  readFileSync(new URL('./settings.txt', import.meta.url));
  export const kernels = './own.wasm';
  const readLines = (path) => readFileSync(path, 'utf8').split('\\n');
  export const program = ${definer}({
    maxIter: 1, tables: () => [{ name: 'w', rows: 1, columns: 1 }], push() {}, ${fields}
  });`;

const common: Readonly<Record<string, string>> = {
  'package.json': '{ "imports": { "#mapped": "./mapped.mjs" } }',
  'lib/step.mjs': "export { default as step } from '../deep.cjs';",
  'deep.cjs': "module.exports = require('./rate');",
  'rate.json': '1',
  'effect.mjs': "import './effect.mjs';",
  'mapped.mjs': '',
  'late.mjs': '',
  'retired.mjs': '',
  'settings.txt': 'a',
  'words.txt': 'a',
  'own.wasm': emptyModule,
  'data/a.csv': 'x,y\n1,2\n3,4',
  'data/b.csv': 'x,y\n5,6\n7,8',
  'data/_extra': 'a',
};

type Changes = Readonly<Record<string, string | undefined>>;

type Locate = (rank: number, name: string) => string;

/** Gives two hosts their files, with `changes` on rank 1. Resolves to the warnings of `body`, or its error. */
const withCopies = (
  program: string,
  changes: Changes,
  body: (locate: Locate) => Promise<readonly string[]>,
) =>
  withFolder((folder) => {
    const locate: Locate = (rank, name) => join(folder, `${rank}`, name);
    for (const rank of upTo(2)) {
      const files: Changes = { ...common, 'p.mjs': program, ...(rank === 1 && changes) };
      for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(locate(rank, name)), { recursive: true });
        if (text !== undefined) writeFileSync(locate(rank, name), text);
      }
    }
    return body(locate).then((warnings) => `ran ${warnings.join()}`, String);
  });

const compare = (program: string, changes: Changes) =>
  withCopies(program, changes, async (locate) => {
    const warnings: string[] = [];
    const onEvent = (event: JobEvent) =>
      void (event.kind === 'warning' && warnings.push(formatMessage(event.text)));
    const hooks = { onEvent, signal: new AbortController().signal };
    const verify = (world: World, rank: number) => {
      const options = { words: locate(rank, 'words.txt') };
      const job = { model: locate(rank, 'p.mjs'), data: [locate(rank, 'data')], options };
      return verifyProgramCopies(world, job, hooks);
    };
    await Promise.all(fakeWorlds(2).map(verify));
    return warnings;
  });

const samples = formatProgram('defineSamples', "labels: 'number', predict: () => 0");
const loading = "readdirSync(path).flatMap((name) => readLines(path + '/' + name))";
const prepare = 'prepare: (rows) => ({ rows, metadata: rows[0] })';
const whole = formatProgram('defineRows', `load: (path) => ${loading}, ${prepare}`);

test('each file of a program is compared, however it is imported', async () => {
  const files: Changes = { ...common, 'p.mjs': samples };
  const run = (changes: Changes) => compare(samples, changes);
  assert.is(await run({ 'retired.mjs': 'other' }), 'ran ');
  const sources = 'p.mjs lib/step.mjs deep.cjs rate.json effect.mjs mapped.mjs late.mjs';
  const edits = [
    ...sources.split(' ').map((name) => [name, `${files[name]} `] as const),
    ['rate.json', '2'],
    ['own.wasm', `${emptyModule}\0\x02\x01a`],
  ] as const;
  for (const [name, text] of edits)
    assert.match(await run({ [name]: text }), new RegExp(`^SystemError: .*${name}: .*identical`));
  for (const name of ['settings.txt', 'words.txt'])
    assert.match(await run({ [name]: 'b' }), new RegExp(`^ran .*${name}: .*different content`));
});

test('the files that load reads are compared', async () => {
  const shared = formatProgram('defineRows', `load: (path, share) => ${loading}`);
  const [refusal, warning] = [/^SystemError: .*[bc].csv/, /^ran .*[bc].csv/];
  const cases: readonly (readonly [Changes, whole: RegExp, shared: RegExp])[] = [
    [{}, /^ran $/, /^ran $/],
    [{ 'data/b.csv': 'x,y\n5,6' }, refusal, refusal],
    [{ 'data/b.csv': 'x,y\n5,6\n7,9' }, refusal, refusal],
    [{ 'data/b.csv': undefined }, refusal, warning],
    [{ 'data/c.csv': 'x,y' }, refusal, warning],
  ];
  for (const [changes, ...expected] of cases)
    for (const [i, program] of [whole, shared].entries())
      assert.match(await compare(program, changes), expected[i]!, JSON.stringify(changes));
});

test('a training compares the program, and the result of load', async () => {
  const train = (changes: Changes) =>
    withCopies(whole, changes, async (locate) => {
      const adapt = (job: Job, rank: number) =>
        ({ ...job, model: locate(rank, 'p.mjs'), data: [locate(rank, 'data')] }) as Job;
      const words = ['train', locate(0, 'p.mjs'), locate(0, 'data')];
      return (await runInProcess(words, 2, adapt)).warnings;
    });
  assert.match(await train({ 'rate.json': '2' }), /^SystemError: .*rate.json/);
  assert.match(await train({ 'data/_extra': 'a\nb' }), 'rank 0 has 7 rows, and rank 1 has 8');
  assert.match(await train({ 'data/_extra': 'b' }), 'metadata of prepare differs');
});

test('an evaluation compares the program of a saved model', async () => {
  const outcome = withCopies(samples, { 'rate.json': '2' }, async (locate) => {
    const data = locate(0, 'data/a.csv');
    await runInProcess(['train', locate(0, 'p.mjs'), data, '--out', locate(0, 'model')]);
    cpSync(locate(0, 'model'), locate(1, 'model'), { recursive: true });
    const adapt = (job: Job, rank: number) => ({
      ...job,
      modelDirectory: locate(rank, 'model'),
      program: locate(rank, 'p.mjs'),
    });
    return (await runInProcess(['evaluate', 'model', data], 2, adapt)).warnings;
  });
  assert.match(await outcome, /^SystemError: .*rate.json/);
});

test.run();
