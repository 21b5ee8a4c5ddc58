// Round trips: saving, loading, `clone`, `getParams` and exporting commute with each other, and with a change of an option.
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { runExport } from '../../../../bench/quality/routes.ts';
import type { Row } from '../../../../bench/quality/table.ts';
import { assertSame } from './compare.ts';
import type { Options } from './exports.ts';
import {
  createEstimator,
  fit,
  has,
  isRefusal,
  respond,
  toArguments,
  unlessRefused,
} from './job.ts';
import type { Duck, FittedJob, Job, Law } from './job.ts';
import { listChoices } from './options.ts';

/** Only a classifier or a regressor is opened without its class. */
function load(job: Job, source: string | Uint8Array, isNamed: boolean): Promise<Duck> {
  const { library, subject } = job;
  const type = has(job, 'pipeline') ? library.PipelineModel : Reflect.get(library, subject.name);
  const predicts = ['classifier', 'regressor'].includes(subject.role) && !has(job, 'pipeline');
  return Reflect.apply(library.load, undefined, isNamed || !predicts ? [source, type] : [source]);
}

async function save({ model, folder }: FittedJob): Promise<string> {
  await model.save(join(folder, 'saved'));
  return join(folder, 'saved');
}

async function reopen(job: FittedJob): Promise<Duck> {
  const { library, model, random } = job;
  const source = await (random.chance(0.5) ? save(job) : library.toBytes(model));
  return load(job, source, random.chance(0.3));
}

const saving: Law = {
  name: 'a loaded model answers like the saved one',
  applies: () => true,
  async check(job) {
    const once = await reopen(job);
    const twice = await reopen({ ...job, model: once });
    assert.equal(await respond(job, twice), await respond(job, job.model));
  },
};

/** Another option, or another value of a numeric one that is set. */
function drawChange({ subject, options, random }: Job): Options {
  const penalties = ['alpha', 'C'].map((name) => ({ [name]: 3 })).filter(subject.accepts);
  const lists = [[{}], penalties, ...listChoices(subject)].filter((list) => list.length > 0);
  const change = random.pick(random.pick(lists));
  return subject.accepts({ ...options, ...change }) ? change : {};
}

const cloning: Law = {
  name: 'cloning, loading and a change of an option commute',
  // What a time budget allows depends on the machine.
  applies: ({ model }) => model !== 'auto',
  async check(job) {
    const { library, model, subject, table } = job;
    const own = drawChange(job);
    const changed = await unlessRefused(() => fit(job, table.train, own));
    if (changed === undefined) return;
    const loaded = await reopen(job);
    const prefix = has(job, 'pipeline') ? `${subject.name.toLowerCase()}__` : '';
    const change = Object.fromEntries(Object.entries(own).map(([key, x]) => [prefix + key, x]));
    const create = (params?: Options) => subject.create(params) as Duck;
    const construct = (from: Duck) => {
      const params = { ...(from.getParams() as object), ...change };
      if (prefix === '') return create(params);
      return library.makePipeline(new library.StandardScaler(), create()).setParams(params);
    };
    const routes: Record<string, () => Duck> = {
      'estimator.clone': () => createEstimator(job).clone(change),
      'clone, setParams': () => library.clone<Duck>(createEstimator(job)).setParams(change),
      // A fitted scaler has no options, and a search for the penalty returns the model of the plain class.
      ...('clone' in model &&
        (subject.model === 'ensemble' || !subject.name.endsWith('CV')) && {
          'model.clone': () => model.clone(change),
          'model.getParams': () => construct(model),
          // A saved model has no functions.
          ...(typeof job.options['objective'] !== 'function' && {
            'loaded.clone': () => loaded.clone(change),
            'loaded.getParams': () => construct(loaded),
          }),
        }),
    };
    const expected = await respond(job, changed);
    for (const [name, follow] of Object.entries(routes)) {
      const route = `${name} with ${JSON.stringify(change)}`;
      const refitted = await Promise.resolve()
        .then(() => follow().fit(...toArguments(job, table.train)))
        .catch((error: Error) => assert.unreachable(`${route}: ${error.message}`));
      assertSame(await respond(job, refitted), expected, route);
    }
  },
};

/** Converts a model. A refusal must be true: not about damage, and with no advice that is refused in turn. */
async function convert(job: Job, source: string, name: string): Promise<string | undefined> {
  const path = join(job.folder, name);
  try {
    await job.library.convert(source, path);
    return path;
  } catch (error) {
    const { message } = error as Error;
    // A pipeline is the wrong kind of model for any command.
    if (!isRefusal(error) && !message.includes('holds a pipeline')) throw error;
    assert.not.match(message, /cannot be read|damaged/);
    if (name.endsWith('.json') && /\.onnx/.test(message))
      assert.ok(await convert(job, source, 'advised.onnx'), `its advice is refused: ${message}`);
    return undefined;
  }
}

/** The exports that the manual excepts from an import. Target encoding and dates need operators that it does not list. */
const hasNoImport = ({ subject, options, table }: Job) =>
  ['dnn', 'cnn', 'svm', 'auto'].includes(subject.model) ||
  ['threshold', 'exposure', 'baseMargin'].some((key) => key in options) ||
  table.columns.some(({ kind }) => kind !== 'number');

const roundCells = (row: Row): Row =>
  Object.fromEntries(
    Object.entries(row).map(([name, x]) => [name, typeof x === 'number' ? Math.fround(x) : x]),
  );

const exporting: Law = {
  name: "an export gives the model's own score, or is refused",
  applies: ({ role, model }) => !['texts', 'ratings'].includes(role) && model !== '',
  favours: ['option', 'pipeline'],
  async check(job) {
    const file = await convert(job, await save(job), job.random.pick(['model.onnx', 'model.json']));
    if (file === undefined) return;
    const back = await convert(job, file, 'imported');
    if (back === undefined) return assert.ok(hasNoImport(job), 'the import is refused');
    // XGBoost reads float32, so its file can only give the score of a row that float32 holds.
    const rows = file.endsWith('.json') ? job.table.test.map(roundCells) : job.table.test;
    const isClustering = job.subject.model === 'kmeans';
    const imported = await (isClustering ? load(job, back, true) : job.library.load(back));
    const role = isClustering || job.subject.role === 'classifier' ? job.subject.role : 'regressor';
    const actual = await respond({ ...job, subject: { ...job.subject, role } }, imported, rows);
    assertSame(
      actual,
      await respond(job, job.model, rows),
      `the import of ${file.split('.').at(-1)}`,
    );
  },
};

const runtime: Law = {
  name: 'ONNX Runtime predicts what the model predicts',
  applies: ({ role, model }) =>
    ['classifier', 'regressor', 'ranker'].includes(role) && model !== '',
  favours: ['option'],
  excludes: ['pipeline', 'matrix'],
  async check(job) {
    const { model, table, subject } = job;
    const file = await convert(job, await save(job), 'model.onnx');
    const found = file && (await runExport(file, job, table.test));
    if (!found) return;
    const expected = await respond(job, model);
    const values = (found['probabilities'] ?? found['prediction']) as number[] | undefined;
    const width = expected[0]!.length;
    if (values)
      assertSame(
        expected.map((_, i) => values.slice(i * width, (i + 1) * width)),
        expected,
        'scores',
      );
    // A network's graph has only the probabilities.
    if (subject.role !== 'classifier' || !('label' in found)) return;
    const labels: unknown[] = await model.predict(toArguments(job, table.test)[0]);
    const wrong = labels.filter((label, i) => String(label) !== String(found['label']![i]));
    // A row may lie on the boundary, within rounding.
    assert.ok(wrong.length <= 1, `${wrong.length} labels differ`);
  },
};

export const roundTripLaws = [saving, cloning, exporting, runtime];
