// Synonyms of flags and of the options of `train`. Help and messages show no name that only stored files have.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createLibraryJob } from '../../../src/apps/api/train/train-job.ts';
import { resolveTrainOptions } from '../../../src/apps/api/train/train-option-keys.ts';
import type { TrainCallOptions } from '../../../src/apps/api/train/train-options.ts';
import { listRenamedFlags } from '../../../src/apps/cli/arguments/aliases.ts';
import {
  commandNames,
  commands,
  listCommandOptions,
} from '../../../src/apps/cli/arguments/commands.ts';
import { formatHelp } from '../../../src/apps/cli/arguments/help.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { listAvailableModels } from '../../../src/apps/cli/program-options.ts';
import { downgradeJob, upgradeJob } from '../../../src/base/stored-names/options.ts';
import { kebabCase } from '../../../src/base/name-case.ts';
import type { TrainJob } from '../../../src/jobs/job.ts';
import { catalogue as models } from '../../../src/models/catalogue.ts';
import { withFolder } from '../../helpers/command.ts';
import { readTree } from '../../helpers/source-tree.ts';

const parse = (line: string) => parseCommandLine(line.split(' '), models);
const parseJob = (line: string) => (parse(line) as { job: TrainJob }).job;
const createJob = (options: Partial<TrainCallOptions>) =>
  createLibraryJob(resolveTrainOptions({ model: 'dnn', data: 'a', ...options }));

/** Without the arguments as they were typed, which `launch` keeps. */
const describe = (line: string): unknown =>
  JSON.parse(
    JSON.stringify(parse(line), (key, value: unknown) => (key === 'line' ? undefined : value)),
  );

test('synonyms equal the standard flags, also in nested commands', () => {
  const search = '--search lambda=1,2';
  const pairs = [
    [`${search} --cv 3`, `${search} --search-folds 3`],
    [`${search} --n-iter 2`, `${search} --search-trials 2`],
    ['--search epochs=1,2', '--search max-iter=1,2'],
    ['--epochs 3 --target y --pos-label b', '--max-iter 3 --label y --positive b'],
    ['--n-jobs 2 --cv 3', '--threads 2 --cross-validate 3'],
    ['--n-jobs -1 --test-size 0.07', '--test 7%'],
  ];
  for (const wrapper of ['', 'launch --local 2 -- ', 'profile -- ', 'simulate ']) {
    for (const [alias, standard] of pairs) {
      assert.equal(
        describe(`${wrapper}train mlr a ${alias}`),
        describe(`${wrapper}train mlr a ${standard}`),
        alias,
      );
    }
  }
  for (const [alias, standard] of [
    ['train --target y random-forest a', 'train random-forest a --label y'],
    ['evaluate m a --n-jobs 1', 'evaluate m a --threads 1'],
    ['simulate --n-jobs 2 train mlr a', 'simulate --threads 2 -- train mlr a'],
    ['demo --epochs 2', 'demo --max-iter 2'],
  ] as const)
    assert.equal(describe(alias), describe(standard), alias);
});

test('errors name the standard flag', () => {
  for (const [flags, message] of Object.entries({
    '--max_depth 3': /did you mean --max-depth\?/,
    '--nEstimators 3': /did you mean --n-estimators\?/,
    '--treees 3': /did you mean --n-estimators\?/,
    '--num_leaves 3': /did you mean --max-leaves\?/,
    '--test_size 0.2': /did you mean --test-size\?/,
    '--test-size 100': /--test-size must be a fraction between 0 and 1, got "100"/,
    '--n-jobs 0': /--n-jobs must be a number of threads, or -1/,
    '--target a --label b': /--label must be given once/,
  }))
    assert.throws(() => parse(`train boosting a ${flags}`), message, flags);
});

test('a custom algorithm keeps options that are named like newer flags', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'program.mjs');
    const names = ['epochs', 'tol', 'maxIter', 'scoring', 'ignoreCase', 'sampleWeight', 'testSize'];
    const options = names.map((name) => `${name}: { default: 1, help: '' }`).join();
    const functions = 'tables: () => [], start() {}, push() {}, clocks: () => 1';
    writeFileSync(
      path,
      `export const program = { name: 'p', ${functions}, model: { options: { ${options} } } };`,
    );
    const parseProgram = async (flags: string) => {
      const args = ['train', path, 'a', ...flags.split(' ')];
      return (parseCommandLine(args, await listAvailableModels(args, models)) as { job: TrainJob })
        .job;
    };
    const plain = await parseProgram('--threads 1');
    for (const name of names.map(kebabCase)) {
      const { sources: _, ...job } = await parseProgram(`--${name} 7 --threads 1`);
      assert.equal(job, { ...plain, options: { [name]: 7 } }, name);
    }
    assert.equal((await parseProgram('--search epochs=1,2')).search?.space, { epochs: [1, 2] });
  }));

test('train() takes synonyms and natural values', async () => {
  assert.equal(
    await createJob({
      nJobs: 1,
      options: { hiddenLayerSizes: [8, 4], epochs: 3, randomState: null },
    }),
    await createJob({ threads: 1, maxIter: 3, options: { hiddenLayerSizes: '8,4' } }),
  );
});

test('stored jobs keep the released keys', () => {
  const job = parseJob(
    'train mlr a --out m --fallback-out n --ignore-case --min-df 3 --max-df 0.5',
  );
  const stored = downgradeJob(job);
  assert.equal(
    [Reflect.get(stored, 'outElse'), stored.input.table, stored.input.corpus, stored.typed],
    [
      'n',
      { joinCase: true },
      { minDocuments: 3, maxShare: 0.5 },
      ['join-case', 'min-df', 'max-df'],
    ],
  );
  assert.equal(upgradeJob(stored), job);
});

/** The flags in a text that these models have renamed, unless they are among the `current` ones. */
function createFlagFinder(trained: typeof models, current: readonly { readonly name: string }[]) {
  const old = new Set(trained.flatMap(({ name }) => [...listRenamedFlags(name).keys()]));
  for (const { name } of current) old.delete(name);
  return (text: string) =>
    [...text.matchAll(/(?<![\w-]|var\()--(?:no-|search )?([a-z][a-z\d-]*)/g)].flatMap(
      ([flag, name]) => (old.has(name!) ? [flag] : []),
    );
}

test('no help text shows an old flag', () => {
  const ofCommands = commands.flatMap((command) => {
    const find = createFlagFinder(models, listCommandOptions(command.name));
    return find(formatHelp({ models, command, all: true }, 100)).map(
      (flag) => `${command.name} ${flag}`,
    );
  });
  const ofModels = models.flatMap((model) => {
    const find = createFlagFinder([model], model.options);
    return find(formatHelp({ models, model, all: true }, 100)).map(
      (flag) => `${model.name} ${flag}`,
    );
  });
  assert.equal([...ofCommands, ...ofModels], []);
});

test('no message in src shows an old flag', () => {
  const current = [
    ...commandNames.flatMap(listCommandOptions),
    ...models.flatMap(({ options }) => options),
  ];
  const find = createFlagFinder(models, current);
  const sources = readTree().filter(({ path }) => /^src\/(?!base\/compat\/)/.test(path));
  assert.ok(sources.length > 100);
  assert.equal(
    sources.flatMap(({ path, text }) => find(text).map((flag) => `${path} ${flag}`)),
    [],
  );
});

test.run();
