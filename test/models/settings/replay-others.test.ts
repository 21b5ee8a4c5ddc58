// Replayed settings of the models that are neither trees nor linear, where an explicit value and a default act differently.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { Dataset } from '../../../src/engine/dataset/dataset.ts';
import type { Arena } from '../../../src/engine/memory/arena.ts';
import type { JobHost } from '../../../src/engine/supervisor/host.ts';
import type { Model, TrainRequest } from '../../../src/models/core/model.ts';
import { kebabCase, type ModelOptions } from '../../../src/models/core/options/options.ts';
import type { Settings } from '../../../src/models/core/settings/settings.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { placeCorpus, plantTopics } from '../../helpers/lda.ts';
import {
  createTestSession,
  createTrainRequest,
  hashTensors,
  placeRatings,
  placeSamples,
} from '../../helpers/models.ts';
import { findModel, specsFor } from '../../helpers/registry.ts';

type Place = (arena: Arena) => Dataset;

/** The class follows the first column; the others are larger noise. */
const placeRows =
  (rows: number, seed = 1) =>
  (arena: Arena) => {
    const prng = createTestPrng(seed);
    const values = upTo(rows).map(() => upTo(16).map((j) => Math.fround((j + 1) * prng.uniform())));
    const targets = values.map(([x]) => Number(x! + prng.uniform() > 1));
    return placeSamples(arena, {
      storage: 'f32',
      values,
      targets,
      columns: 16,
      classes: 2,
      scale: 1,
    });
  };

const placeWeighted: Place = (arena) => {
  const at = arena.allocate(60 * 8 + 16);
  arena.f64.set(
    upTo(60).map((row) => 1 + (row % 3)),
    at / 8,
  );
  return { ...placeRows(60)(arena), weights: { at, total: 120, sum: 120, areWhole: true } };
};

const placeStars: Place = (arena) =>
  placeRatings(
    arena,
    upTo(600).map((i) => [i % 30, (7 * i) % 23, 1 + ((i * i) % 5)] as const),
  );

const corpus = plantTopics(createTestPrng(2), { topics: 5, documents: 60, length: 20 });
const placeDocuments: Place = (arena) => placeCorpus(arena, corpus.documents, corpus);

type Job = { name: string; place: Place; options: ModelOptions };

async function fit(
  host: JobHost,
  { name, place, options }: Job,
  more: Partial<TrainRequest<Dataset>> = {},
) {
  const trials: string[] = [];
  const session = {
    ...createTestSession(host),
    onTrial: (trial: { name: string }) => trials.push(trial.name),
  };
  const request = createTrainRequest(name, place(host.arena), options, { audit: false, ...more });
  const outcome = await (findModel(name) as Model<Dataset>).train(session, request);
  const { trained, settings } = outcome;
  return { trained, settings: settings!, trials, hash: hashTensors(host, outcome) };
}

/** Stored options arrive as if the user had set them. */
function replay(job: Job, { options }: Settings): Job {
  const stored = Object.entries(options)
    .map(([name, { value }]) => [kebabCase(name), value] as const)
    .filter(([key]) => specsFor(job.name).some(({ name }) => name === key));
  return { ...job, options: { ...job.options, ...(Object.fromEntries(stored) as ModelOptions) } };
}

const small = { 'hidden-layer-sizes': '8' };
const cases: readonly (readonly [string, Place, ModelOptions, trials: readonly string[]])[] = [
  ['dnn', placeRows(30), small, []],
  ['dnn', placeRows(120), { ...small, alpha: 0.5 }, ['network-epochs']],
  ['dnn', placeRows(1000), small, []],
  ['cnn', placeRows(60), { 'n-iter-no-change': 2 }, ['network-epochs']],
  ['neighbours', placeRows(60), {}, ['neighbours-scaling', 'neighbours-count']],
  ['neighbours', placeWeighted, { standardize: true }, ['neighbours-count']],
  ['dml', placeRows(60), { pairs: 200 }, ['dml-blend']],
  ['pca', placeRows(60), {}, []],
  ['naive-bayes', placeRows(60), {}, []],
  ['mf', placeStars, {}, []],
  ['mf', placeStars, { solver: 'als' }, []],
  ['mf', placeStars, { implicit: true }, []],
  ['lda', placeDocuments, { 'n-components': 'auto' }, ['topic-count']],
];

for (const [name, place, options, trials] of cases) {
  test(`${name}: a replay chooses nothing, and gives the same model (${JSON.stringify(options)})`, () =>
    withHost(1, async (host) => {
      const job = { name, place, options };
      const { settings: replayed, ...first } = await fit(host, job);
      assert.equal(first.trials, trials);
      assert.not.equal(replayed.options, {});
      const again = await fit(host, replay(job, replayed), { replayed });
      // A value with a unit is reported again, converted.
      const chosen = Object.values(again.settings.options).filter(({ unit }) => unit === undefined);
      assert.equal([again.trials, chosen, again.hash], [[], [], first.hash]);
    }));
}

for (const rows of [40, 1000]) {
  test(`dnn: a replayed warm start keeps the same share of its update (${rows} rows)`, () =>
    withHost(1, async (host) => {
      const { trained: from } = await fit(host, {
        name: 'dnn',
        place: placeRows(1200),
        options: small,
      });
      const job = { name: 'dnn', place: placeRows(rows, 2), options: small };
      const { settings: replayed, hash } = await fit(host, job, { from });
      assert.is(replayed.options['updateShare']?.value, rows / (1200 + rows));
      const again = await fit(host, replay(job, replayed), { from, replayed });
      assert.equal([again.trials, again.settings.options, again.hash], [[], {}, hash]);
    }));
}

test('lda: a warm start keeps the saved β, unless one is given, even the default', () =>
  withHost(1, async (host) => {
    const job = { name: 'lda', place: placeDocuments, options: { 'n-components': 5 } };
    const withPrior = (beta: number) => ({
      ...job,
      options: { ...job.options, 'topic-word-prior': beta },
    });
    const { trained: from } = await fit(host, withPrior(0.3));
    const place: Place = (arena) => placeCorpus(arena, corpus.documents.slice(0, 20), corpus);
    const betas = [];
    for (const update of [job, withPrior(0.01)])
      betas.push((await fit(host, { ...update, place }, { from })).trained.facts['beta']);
    assert.equal(betas, [0.3, 0.01]);
  }));

test.run();
