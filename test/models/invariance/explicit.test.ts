// An explicit option is found in the settings unchanged, and is in effect or refused, at every size and in a warm start.
// If it changes the model of the smallest table, it must change that of the others. A warning excuses only an option that
// decides how a model begins, in a warm start: released programs pass those.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { camelCase } from '../../../src/base/name-case.ts';
import { createPrng } from '../../../src/base/prng.ts';
import type { OptionSpec } from '../../../src/models/core/options/options.ts';
import { formatFlag, listValues, type Written } from '../../helpers/option-values.ts';
import { models } from '../../helpers/registry.ts';
import { drawRows, type Row } from './datasets.ts';
import { fit, formatWarmStart, readCard, takesWarmStart } from './jobs.ts';
import { registerCells, type Cell } from './table.ts';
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

/** Trainings that overfit, so that early stopping has something to do. */
const companions: Readonly<Record<string, string>> = {
  boosting: '--n-estimators 30 --learning-rate 0.9',
};

/** Cells in which the values give the same model although they are obeyed. */
const sameModels: Readonly<Record<string, RegExp>> = {
  'every feature occurs more often, or has its factors from the saved model':
    /^fm .* --min-factor-count /,
  'no epoch on so few rows beats the saved model, or stops improving':
    /^(dnn .* --n-iter-no-change|cnn .* --shift) on 120 rows, warm start/,
  'the saved centres are those of the batch already': /^kmeans .* --batch-size .*warm start/,
};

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

type Situation = { readonly batches: number; readonly isWarm: boolean };

/** Whether two values of the option give different models; undefined if it is refused. */
async function hasEffect(variant: Variant, spec: OptionSpec, { batches, isWarm }: Situation) {
  const usual = companions[variant.model.name] ?? '';
  const first = isWarm && (await fit(variant, { rows: drawTable(variant, 1), options: usual }));
  const rows = drawTable(variant, batches, isWarm ? 1000 : 0);
  const seen = new Set<string>();
  for (const written of listTriedValues(spec)) {
    const flag = formatFlag(spec, written).replace('=', ' ');
    const options = mergeOptions(usual, first ? formatWarmStart(first) : '', flag);
    const fitted = await fit(variant, { rows, options }).catch((error: { code?: string }) => {
      if (!/^ERR_(CONFIG|DATA|NOT_FINITE)$/.test(error.code ?? '')) throw error;
      return undefined;
    });
    if (fitted === undefined) return undefined;
    const { result, directory, warnings = [] } = fitted;
    const isInitial = isWarm && variant.model.initialOptions?.includes(spec.name) === true;
    if (isInitial && warnings.some((text) => text.includes(`--${spec.name}`))) return undefined;
    const expected = { value: written.value, source: 'user' };
    assert.equal(result.settings!.options[camelCase(spec.name)], expected, flag);
    seen.add(JSON.stringify([result.modelHash, readCard(directory).facts]));
    if (seen.size > 1) return true;
  }
  return false;
}

function listCells(variant: Variant): readonly Cell[] {
  const { model } = variant;
  const situations = sizes
    .filter((batches) => batches <= (largestSizes[model.name] ?? 5))
    .flatMap((batches) => [false, true].map((isWarm) => ({ batches, isWarm })))
    .filter(({ isWarm }) => !isWarm || takesWarmStart(variant));
  // Another task would make thousands of classes of these labels.
  const specs = model.options.filter((spec) => spec.type !== 'text' && spec.name !== 'task');
  return specs.flatMap((spec) =>
    situations.slice(1).map((situation) => ({
      name: `${variant.name}: explicit --${spec.name} on ${120 * situation.batches} rows${situation.isWarm ? ', warm start' : ''}`,
      variant,
      async check() {
        const isActive = await hasEffect(variant, spec, situations[0]!);
        const stays = await hasEffect(variant, spec, situation);
        assert.ok(isActive !== true || stays !== false, 'the option has lost its effect');
      },
    })),
  );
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
];
registerCells(
  'explicit options',
  cells,
  60,
  required.map((name) => cells.find((cell) => cell.name === name)!),
);

test.run();
