// Training, the saved model and all prediction paths apply one encoding, and training leaves the loaded rows alone.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import * as estimators from '../../../src/apps/api/estimators.ts';
import { load } from '../../../src/apps/api/fitted/load.ts';
import type { Dataset } from '../../../src/engine/dataset/dataset.ts';
import { createSession, withHost } from '../../../src/jobs/host/job-host.ts';
import { createTrainingRequest } from '../../../src/jobs/prepare/resolve-context.ts';
import { finishLoading, prepareJob } from '../../../src/jobs/prepare/load.ts';
import { readTrainingData } from '../../../src/jobs/read/training-data.ts';
import type { Arena } from '../../../src/engine/memory/arena.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';
import { drawRows, drawTestRows, drawTrainingRows, toVector, type Row } from './datasets.ts';
import {
  evaluate,
  fit,
  formatTraining,
  predict,
  quietHooks,
  readCard,
  writeRows,
  type Fit,
  type Prediction,
} from './jobs.ts';
import { registerProperties } from './table.ts';
import { assertIdentical, assertSameMetrics } from './tolerances.ts';
import { hasOption, predictsCodes, type Variant } from './variants.ts';

test.after(() => estimators.close());

/** A row as the library and `perpetuum/anywhere` take it. */
function toInput({ variant, directory }: Fit, row: Row): object | string {
  const { y: _, ...features } = row;
  if (variant.layout === 'corpus') return String(row['text']);
  return variant.layout === 'sparse'
    ? toVector(row).slice(0, readCard(directory).facts.features)
    : features;
}

/** Names the numbers of an answer like those of `like`, a prediction of the command line. */
function toPrediction(answer: unknown, like: Prediction): Prediction {
  const names = Object.keys(like);
  // An anomaly score follows its label, or is negated as in scikit-learn.
  if ('score' in like) return { score: Array.isArray(answer) ? answer[1] : -Number(answer) };
  if (Array.isArray(answer))
    return Object.fromEntries(names.map((name, i) => [name, Number(answer[i])]));
  if (typeof answer === 'object') return answer as Prediction;
  return 'value' in like ? { value: answer as number } : { [answer as string]: 1 };
}

const hasProbabilities = (like: Prediction) => !('value' in like) && Object.keys(like).length > 1;

function predictAnywhere(model: Fit, inputs: readonly (object | string)[], like: Prediction) {
  const weights = readFileSync(join(model.directory, 'weights.safetensors'));
  const opened = openAny(readCard(model.directory), weights);
  return inputs.map((input) => {
    if (opened.classes.length > 0 && hasProbabilities(like)) return opened.predictProba(input);
    return 'low' in like ? opened.interval!(input) : opened.predict(input);
  });
}

type Method = (inputs: readonly unknown[], options?: object) => Promise<readonly unknown[]>;

/** Undefined if the library has no class for the model. */
async function predictInLibrary(
  { variant, directory }: Fit,
  inputs: readonly unknown[],
  like: Prediction,
) {
  const { name, purpose } = variant.model;
  const isAutoencoder = variant.options.includes('autoencoder');
  const type = Object.values(estimators).find(
    (one) => findLoadSpec(one)?.of === (isAutoencoder ? `${name} autoencoder` : name),
  );
  const isPredictor = !isAutoencoder && (purpose === 'column' || variant.layout === 'images');
  if (type === undefined && !isPredictor) return undefined;
  const loaded: object = await (isPredictor ? load(directory) : load(directory, type as never));
  const model = loaded as Partial<Record<'transform' | 'predict' | 'predictProba', Method>>;
  if ('score' in like) return (loaded as Record<'scoreSamples', Method>).scoreSamples(inputs);
  if (name === 'neighbour-search') {
    const { distances } = await (
      await load(directory, estimators.NearestNeighbors)
    ).kneighbors(inputs as never);
    return distances.map((own) => own.reduce((sum, distance) => sum + distance) / own.length);
  }
  if (name === 'gaussian-mixture')
    return (loaded as Record<'predictProba', Method>).predictProba(inputs);
  if (!isPredictor) return model.predict ? model.predict(inputs) : model.transform!(inputs);
  if (hasProbabilities(like)) return model.predictProba!(inputs);
  return model.predict!(inputs, 'low' in like ? { interval: true } : {});
}

const roundAsPrinted = (code: Prediction): Prediction =>
  Object.fromEntries(Object.entries(code).map(([key, x]) => [key, Number(x.toPrecision(6))]));

async function checkPredictionPaths(variant: Variant): Promise<void> {
  const model = await fit(variant, { rows: drawTrainingRows(variant) });
  const rows = drawTestRows(variant).slice(0, 30);
  const inputs = rows.map((row) => toInput(model, row));
  const expected = await predict(model, rows);
  const like = expected[0]!;
  const convert = (answers: readonly unknown[]) =>
    answers.map((answer) => toPrediction(answer, like));
  const inLibrary = await predictInLibrary(model, inputs, like);
  // A code of a date is far from 0 beside its spread, so the digits that `predict` does not print would matter.
  const codes = predictsCodes(variant) && inLibrary && convert(inLibrary);
  if (inLibrary)
    assertIdentical(codes ? codes.map(roundAsPrinted) : convert(inLibrary), expected, 'library');
  if (variant.model.name === 'neighbour-search') {
    const { indices } = await (
      await load(model.directory, estimators.NearestNeighbors)
    ).kneighbors(inputs as never);
    return assert.equal(predictAnywhere(model, inputs, like), indices, 'anywhere');
  }
  const anywhere = convert(predictAnywhere(model, inputs, like));
  if (variant.layout !== 'corpus') {
    // The manual promises three digits for codes that are found by iteration.
    const isIterative = ['nmf', 'sparse-coding'].includes(variant.model.name);
    return assertIdentical(
      anywhere,
      codes || expected,
      'anywhere',
      isIterative ? 10 * 5e-4 : undefined,
    );
  }
  // Topics are sampled with the document's position as a seed, and a single text is the first of its file.
  const singly: Prediction[] = [];
  for (const row of rows.slice(0, 6)) singly.push(...(await predict(model, [row])));
  assertIdentical(anywhere.slice(0, 6), singly, 'anywhere');
}

/** A hash of the features and labels that lie in memory. */
function hashRows({ u8 }: Arena, data: Dataset): string {
  const hash = createHash('sha1');
  const add = (bytes: number, ...addresses: readonly number[]) =>
    addresses.forEach((at) => hash.update(u8.slice(at, at + bytes)));
  if (data.kind === 'ratings') {
    for (const { count, user, item, value } of data.blocks) add(4 * count, user, item, value);
  } else if (data.kind === 'corpus') {
    for (const { nonzeros, index, count } of data.blocks) add(4 * nonzeros, index, count);
  } else {
    for (const { rows, nonzeros, target, x, index, value } of data.blocks) {
      add(4 * rows, target);
      if (data.storage === 'csr') add(4 * nonzeros, index, value);
      else add(rows * data.stride * (data.storage === 'u8' ? 1 : 4), x);
    }
  }
  return hash.digest('hex');
}

async function checkRowsUnchanged(variant: Variant): Promise<void> {
  const job = {
    ...parseTrainJob(formatTraining(variant, { rows: drawTrainingRows(variant) })),
    threads: 1,
  };
  const asked = { job, hooks: quietHooks, explicitWorld: undefined, startMs: 0, folders: [] };
  await withHost({ threads: 1, makeHost }, async (host) => {
    const prepared = await prepareJob(host, asked);
    const rows = await readTrainingData(host, prepared.model, { ...prepared, hooks: quietHooks });
    const loaded = await finishLoading(host, asked, prepared, rows);
    const before = hashRows(host.arena, loaded.data);
    await loaded.model.train(
      createSession(host, quietHooks, loaded.world),
      createTrainingRequest(loaded, loaded),
    );
    assert.ok(hashRows(host.arena, loaded.data) === before, 'training has changed the loaded rows');
  });
}

registerProperties([
  {
    // Guards the table itself: a variant whose option is ignored tests nothing new.
    name: 'the options have an effect',
    async check(variant) {
      const { warnings = [] } = await fit(variant, { rows: drawTrainingRows(variant) });
      const ignored = warnings.filter((text) => text.startsWith(`${variant.model.name} ignores`));
      assert.ok(ignored.length === 0, `${ignored.join()}: add to prerequisites in variants.ts`);
    },
  },
  {
    name: 'the saved model scores what training reported',
    async check(variant) {
      const rows = drawTestRows(variant);
      const model = await fit(variant, {
        rows: drawTrainingRows(variant),
        options: `--test ${writeRows(variant, rows)}`,
      });
      const reported = { ...model.result.metrics, ...model.result.test?.metrics };
      assertSameMetrics(await evaluate(model, rows), reported, 'evaluate');
    },
  },
  {
    name: 'cross-validation leaves the model alone',
    applies: ({ model, task }) =>
      model.purpose === 'column' && task !== 'unsupervised' && task !== 'ranking',
    async check(variant) {
      const [rows, testRows] = [drawTrainingRows(variant), drawTestRows(variant)];
      const validated = await fit(variant, { rows, options: '--cross-validate 2' });
      const expected = await predict(await fit(variant, { rows }), testRows);
      assertIdentical(await predict(validated, testRows), expected, 'with folds');
    },
  },
  {
    name: 'the prediction paths agree',
    check: checkPredictionPaths,
  },
  {
    name: 'several targets equal each alone',
    applies: ({ model, task, layout }) =>
      model.purpose === 'column' &&
      layout !== 'sparse' &&
      task !== 'unsupervised' &&
      task !== 'ranking',
    async check(variant) {
      const rows = drawRows(variant, { seed: 1, secondTarget: true });
      const testRows = drawRows(variant, { seed: 2, secondTarget: true });
      // With several targets, no trial tunes the default regularization.
      const isTuned =
        hasOption(variant, 'C') &&
        !/--(C|lambda|lambda-ratio|path|cv|kernel) /.test(variant.options);
      const fixed = isTuned ? '--C 1 --standardize ' : '';
      const both = await fit(variant, { rows, options: `${fixed}--label y,z` });
      for (const [target, other] of ['yz', 'zy']) {
        const alone = await fit(variant, {
          rows,
          options: `${fixed}--label ${target} --drop ${other}`,
        });
        assertIdentical(
          await predict(both, testRows, target),
          await predict(alone, testRows),
          `target ${target}`,
        );
      }
    },
  },
  { name: 'training leaves the loaded rows unchanged', check: checkRowsUnchanged },
]);

test.run();
