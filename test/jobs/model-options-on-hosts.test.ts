// Every option of every model, from its option table, works on two hosts as on one. options-on-hosts.test.ts has the
// general options, and the exceptions of build/docs/host-limits.mjs.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostLimits } from '../../build/docs/host-limits.mjs';
import { SystemError } from '../../src/base/errors.ts';
import { some } from '../helpers/long.ts';
import { listTrainings, listUsages } from '../helpers/option-cases.ts';
import { trainable } from '../helpers/registry.ts';
import { listDifferentMetrics, trainInFolder, writeSplitData } from '../helpers/split-data.ts';

const folder = writeSplitData('model-options');

/** Stale reads and local steps give other models on several hosts, so only the test rows are compared. */
const isAsynchronous = (words: readonly string[]) =>
  ['dnn', 'cnn', 'fm', 'umap'].includes(words[0]!) ||
  (words[0] === 'mlr' && words.includes('--solver=sgd'));

/** Each host sums its own rows first, which changes the last digits of float32 weights. */
const roundedModels = ['lasso', 'elastic-net'];

const isListed = (model: string, flag: string) =>
  hostLimits.some(({ models, options }) => {
    const [name, value] = options.split(' ');
    const isOneChoice = name === '--kernel';
    return models.includes(model) && flag.startsWith(isOneChoice ? `${name}=${value}` : name!);
  });

/** The first of the trainings that one host accepts; else the error of the first. */
async function findAccepted(trainings: readonly string[][]) {
  const errors: unknown[] = [];
  for (const words of trainings) {
    try {
      return { words, expected: await trainInFolder(folder, words, { threads: [1] }) };
    } catch (error) {
      if (!(error instanceof SystemError)) throw error;
      errors.push(error);
    }
  }
  throw new Error(`no value is accepted; add a usage to option-cases.ts: ${String(errors[0])}`);
}

const cases = trainable.flatMap(({ name: model, options }) =>
  options
    .flatMap((spec) =>
      listUsages(model, spec).map((alternatives) => ({ model, alternatives, name: spec.name })),
    )
    .filter(({ alternatives }) => !isListed(model, alternatives[0]?.[0] ?? '')),
);

for (const { model, name, alternatives } of some(cases, 10)) {
  test(`${model} on two hosts: ${alternatives[0]?.join(' ') ?? name}`, async () => {
    const { words, expected } = await findAccepted(listTrainings(model, alternatives));
    const found = await trainInFolder(folder, words, { threads: [1, 1] });
    assert.ok(found.scores.metrics, found.warnings.join('\n'));
    assert.equal(found.scores.report?.baseline, expected.scores.report?.baseline);
    if (isAsynchronous(words)) return;
    const isRounded = roundedModels.includes(model);
    const tolerance = isRounded ? 1e-6 : undefined;
    assert.equal(
      listDifferentMetrics(expected.scores.metrics, found.scores.metrics, tolerance),
      [],
    );
    if (!isRounded) assert.is(found.hash, expected.hash);
  });
}

test.run();
