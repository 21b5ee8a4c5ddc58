// An explicit option is found in the settings unchanged, and is in effect or refused, at every size, in a warm start,
// out of core and on two hosts. If it changes the model of the smallest table, it must change that of the others.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { camelCase } from '../../../src/base/name-case.ts';
import { createPrng } from '../../../src/base/prng.ts';
import type { AnyProgram } from '../../../src/engine/program/program.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import type { OptionSpec } from '../../../src/models/core/options/options.ts';
import { all as runsAll } from '../../helpers/long.ts';
import { formatFlag, listValues, type Written } from '../../helpers/option-values.ts';
import { models } from '../../helpers/registry.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';
import { trainSimulated } from '../../helpers/simulate.ts';
import { drawRows, type Row } from './datasets.ts';
import {
  canSpill,
  createPath,
  fit,
  formatTraining,
  formatWarmStart,
  readCard,
  takesWarmStart,
} from './jobs.ts';
import { hashName, registerCells, selection, type Cell } from './table.ts';
import { mergeOptions, variants, type Variant } from './variants.ts';

/**
 * Batches of 120 rows. There is a size between any two numbers of rows at which a rule of docs/reference/rules.md
 * changes: 200, 1,000, 2,000, 10,000, 20,000, 50,000 and 200,000.
 */
const sizes = [1, 5, 12, 30, 135, 250, 450, 1700];

/** The largest size of a model: beyond its last threshold. The others have none that counts rows. */
const largestSizes: Readonly<Record<string, number>> = {
  boosting: 1700,
  logistic: 450,
  mlr: 450,
  'random-forest': 135,
  'extra-trees': 135,
  neighbours: 135,
  fm: 30,
  svm: 30,
  dnn: 12,
  cnn: 12,
  mf: 12,
};

/** Boosting overfits, so that early stopping has something to do. MedLDA gets as many iterations as it may average. */
const companions: Readonly<Record<string, string>> = {
  boosting: '--n-estimators 30 --learning-rate 0.9',
  medlda: '--max-iter 50',
};

/**
 * A patience needs enough epochs for some not to improve. Validation sets choose different epochs only if the training
 * gets past its best one, also after the labels have moved.
 */
const optionCompanions: Readonly<Record<string, string>> = {
  'cnn --n-iter-no-change': '--max-iter 50',
  'fm --validation-fraction': '--max-iter 1000',
};

const getCompanions = ({ model }: Variant, { name }: OptionSpec) =>
  optionCompanions[`${model.name} --${name}`] ?? companions[model.name] ?? '';

/** Cells in which the values give the same model although they are obeyed. */
const sameModels: Readonly<Record<string, RegExp>> = {
  'every feature occurs more often, or has its factors from the saved model':
    /^fm .* --min-factor-count /,
  'no epoch on so few rows beats the saved model, or stops improving':
    /^(dnn .* --n-iter-no-change|cnn .* --shift) on 120 rows, warm start/,
  'the first epoch on so few rows is the best, whatever the patience':
    /^dnn .* --n-iter-no-change on 120 rows, disk/,
  'the saved centres are those of the batch already': /^kmeans .* --batch-size .*warm start/,
};

/** Released programs pass these to a warm start, which cannot obey them. It says why, and its settings have the saved value. */
const keptInWarmStart =
  /^((dnn|cnn|dml|neighbours|neighbour-search) --standardize|(kmeans|nmf) --init|gaussian-mixture --init-params)$/;

/** Local SGD averages the steps of the hosts, and adjusts these to make up for it. */
const adjustedToHosts = /^(dnn|cnn) --(batch-size|learning-rate)$/;

/** Programs use these names for something else. */
const homonyms = /^((lasso|elastic-net) --alpha|fm --cache-rows)$/;

const tables = new Map<string, readonly Row[]>();

/** Numeric labels are mostly noise. `level` is added to them. */
function drawTable(variant: Variant, batches: number, level = 0): readonly Row[] {
  const key = `${variant.task} ${variant.layout} ${batches} ${level}`;
  if (!tables.has(key)) {
    const prng = createPrng(batches, level);
    const rows = upTo(batches).flatMap((seed) => drawRows(variant, { seed: seed + level + 1 }));
    const isNumeric = variant.task === 'regression' && variant.layout === 'table';
    const addNoise = (row: Row) => ({ ...row, y: Number(row['y']) + level + prng.below(40) });
    tables.set(key, isNumeric ? rows.map(addNoise) : rows);
  }
  return tables.get(key)!;
}

/** The smallest value first, and at most three. Counts stay small, because they multiply the time. */
function listTriedValues(spec: OptionSpec): readonly Written[] {
  const fallback = spec.default === undefined ? [] : [spec.default];
  const values = [...listValues(spec), ...fallback.map((value) => ({ value, text: `${value}` }))]
    .filter(({ value }) => typeof value !== 'object' && value !== 'auto' && value !== 1000)
    // A clock for every row or two would take minutes.
    .filter(({ value }) => !(spec.name === 'batch-size' && (value === 1 || value === 2)))
    .filter(({ text }, i, all) => all.findIndex((other) => other.text === text) === i);
  if (!values.every(({ value }) => typeof value === 'number')) return values.slice(0, 3);
  const [least, ...others] = values.toSorted((a, b) => Number(a.value) - Number(b.value));
  return least ? [least, ...others.slice(-2)] : [];
}

type Situation = { readonly batches: number; readonly isWarm: boolean; readonly isOnDisk?: true };

const formatOption = (spec: OptionSpec, written: Written) =>
  formatFlag(spec, written).replace('=', ' ');

function ignoreRefusal(error: Error & { code?: string }): undefined {
  if (!/^ERR_(CONFIG|DATA|NOT_FINITE)$/.test(error.code ?? '')) throw error;
  return undefined;
}

/** Whether two values of the option give different models; undefined if it is refused. */
async function hasEffect(
  variant: Variant,
  spec: OptionSpec,
  { batches, isWarm, isOnDisk }: Situation,
) {
  const usual = getCompanions(variant, spec);
  const first = isWarm && (await fit(variant, { rows: drawTable(variant, 1), options: usual }));
  const rows = drawTable(variant, batches, isWarm ? 1000 : 0);
  const [seen, name] = [new Set<string>(), camelCase(spec.name)];
  for (const written of listTriedValues(spec)) {
    const flag = formatOption(spec, written);
    const situation = first ? formatWarmStart(first) : isOnDisk ? `--spill ${createPath()}` : '';
    const options = mergeOptions(usual, situation, flag);
    const fitted = await fit(variant, { rows, options }).catch(ignoreRefusal);
    if (fitted === undefined) return undefined;
    const { result, directory, warnings = [] } = fitted;
    const setting = result.settings!.options[name];
    if (
      first &&
      warnings.some((text) => text.includes(`--${spec.name} in a warm start, because`))
    ) {
      assert.match(`${variant.model.name} --${spec.name}`, keptInWarmStart);
      assert.is(setting?.value, first.result.settings!.options[name]!.value, flag);
      return undefined;
    }
    assert.equal([setting?.value, setting?.source], [written.value, 'user'], flag);
    seen.add(JSON.stringify([result.modelHash, readCard(directory).facts]));
    if (seen.size > 1) return true;
  }
  return false;
}

/** A program that has an option of this name must get the given value. */
async function checkOnTwoHosts(variant: Variant, spec: OptionSpec) {
  const written = listTriedValues(spec).at(-1);
  if (written === undefined) return;
  const [name, threads, values] = [camelCase(spec.name), [1, 1], new Set<number>()];
  const option = `${variant.model.name} --${spec.name}`;
  const trace = (program: AnyProgram): AnyProgram => ({
    ...program,
    push(ctx, work: unknown) {
      const value = (ctx.options as Readonly<Record<string, unknown>> | null)?.[name];
      if (typeof value === 'number') values.add(value);
      return program.push(ctx, work);
    },
  });
  const options = mergeOptions(getCompanions(variant, spec), formatOption(spec, written));
  const training = { rows: drawTable(variant, 2), options };
  const train = async () =>
    trainSimulated(parseTrainJob(formatTraining(variant, training)), threads, noFaults, trace);
  const trained = await train().catch(ignoreRefusal);
  if (trained === undefined) return;
  const { value, source } = trained.done.settings!.options[name]!;
  assert.equal([value, source], [written.value, 'user']);
  if (homonyms.test(option) || adjustedToHosts.test(option)) return;
  if (typeof written.value === 'number' && values.size > 0)
    assert.ok(values.has(written.value), `${written.value} has become ${[...values].join()}`);
}

function listCells(variant: Variant): readonly Cell[] {
  const { model } = variant;
  const situations: Situation[] = sizes
    .filter((batches) => batches <= (largestSizes[model.name] ?? 5))
    .flatMap((batches) => [false, true].map((isWarm) => ({ batches, isWarm })))
    .filter(({ isWarm }) => !isWarm || takesWarmStart(variant));
  if (canSpill(variant)) situations.push({ batches: 1, isWarm: false, isOnDisk: true });
  // Another task would make thousands of classes of these labels.
  const specs = model.options.filter((spec) => spec.type !== 'text' && spec.name !== 'task');
  return specs.flatMap((spec) => [
    ...situations.slice(1).map((situation) => ({
      name: `${variant.name}: explicit --${spec.name} on ${120 * situation.batches} rows${situation.isWarm ? ', warm start' : ''}${situation.isOnDisk ? ', disk' : ''}`,
      variant,
      async check() {
        const isActive = await hasEffect(variant, spec, situations[0]!);
        const stays = await hasEffect(variant, spec, situation);
        assert.ok(isActive !== true || stays !== false, 'the option has lost its effect');
      },
    })),
    {
      name: `${variant.name}: explicit --${spec.name} on two hosts`,
      variant,
      check: () => checkOnTwoHosts(variant, spec),
    },
  ]);
}

const findVariant = (model: Variant['model']) => {
  const own = variants.filter((variant) => variant.model === model);
  return own.find(({ task }) => task === 'regression') ?? own[0]!;
};

const cells = models
  .map(findVariant)
  .flatMap(listCells)
  .filter(({ name }) => !Object.values(sameModels).some((pattern) => pattern.test(name)));
const required = [
  'boosting regression table: explicit --early-stopping-rounds on 16200 rows',
  'boosting regression table: explicit --n-estimators on 120 rows, warm start',
  'neighbours regression table: explicit --weights on 600 rows',
  'dnn regression table: explicit --dropout on two hosts',
  'dnn regression table: explicit --standardize on 120 rows, warm start',
  'pca unsupervised table: explicit --standardize on 120 rows, warm start',
];
/** A cell trains up to seven models, so the default sample is half that of the other properties. */
const isCandidate = ({ name }: Cell) =>
  runsAll || selection !== undefined || required.includes(name) || hashName(name) < 0.005;
registerCells(
  'explicit options',
  cells.filter(isCandidate),
  60,
  required.map((name) => cells.find((cell) => cell.name === name)!),
);

test.run();
