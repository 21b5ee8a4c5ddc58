// Explains the prediction for one row without kernels, with the SHAP values of `explain --row`.
import { attempt } from '../../base/attempt.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { softmax } from '../../base/softmax.ts';
import { toSteps, type Steps } from '../../base/steps.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import type { SampleFacts } from '../core/model/facts.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { Contributions, ScoreUnit } from '../explain/explanation.ts';
import { listFields, type Field } from '../explain/fields.ts';
import { averagePaths, drawPaths, walkPaths } from '../explain/shapley-paths.ts';
import { fromDisplayValue } from '../explain/units.ts';
import { createContributions, type LinearModel } from '../linear/shared/linear-model.ts';
import { calibrateScores, explainUncalibrated } from '../linear/svm/calibrated.ts';
import { isLogarithmic, type RegressionLoss } from '../metrics/losses.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { traits } from '../traits/by-model.ts';
import { isInFamily, treeFamilies } from '../traits/families.ts';
import { createTreeShap } from '../trees/explain/one-row.ts';
import { getScoreUnit } from '../trees/explain/score-transform.ts';
import type { TreesMetadata } from '../trees/stored.ts';
import { allModels } from './all-models.ts';
import { openModel, type SavedModel } from './row-model.ts';
import type { MemberRowModel } from './samples.ts';

/** Encoded rows, with which the explained row is compared. */
export type Background = readonly Float32Array[];

export type RowExplainer = {
  readonly unit: ScoreUnit;
  readonly fields: readonly Field[];
  /** True if the model has no record of its training data. The others ignore the background. */
  readonly needsBackground: boolean;
  explain(row: Float32Array, classIndex: number, background: Background): Steps<Contributions>;
};

type Saved = SavedModel & { readonly facts: SampleFacts };

function explainTrees({ facts, tensors }: Saved): RowExplainer {
  const metadata = facts as TreesMetadata & SampleFacts;
  const fields = listFields(facts, true);
  let computeShap: ReturnType<typeof createTreeShap> | undefined;
  return {
    unit: getScoreUnit(metadata),
    fields,
    needsBackground: false,
    *explain(row, classIndex) {
      computeShap ??= createTreeShap(metadata, createTensorLookup(tensors));
      const { mean, values } = yield* computeShap(row, classIndex);
      const adds = fields.map(({ columns }) => sumBy(columns, (column) => values[column]!));
      return { mean: mean + getLabelOffset(facts), adds };
    },
  };
}

/** The weights and intercepts of each output, with the calibration of an SVM folded in. */
function readLines(saved: Saved): LinearModel {
  const { classes, features, intercept, loss } = saved.facts;
  const { floats } = createTensorLookup(saved.tensors);
  const [weights, map] = [floats('weights'), floats('calibration')];
  const width = weights.length / features;
  const toOutputs = (stored: ArrayLike<number>) => {
    const own = upTo(width).map((k) => stored[k] ?? 0);
    const scores = classes.length > 0 && width === 1 ? [0, ...own] : own;
    return map.length > 0 ? calibrateScores(scores, map) : scores;
  };
  const intercepts = toOutputs(typeof intercept === 'number' ? [intercept] : floats('intercept'));
  const origin = toOutputs([]);
  const columns = upTo(features).map((j) => toOutputs(weights.subarray(j * width)));
  const numberUnit = isLogarithmic(loss as RegressionLoss | undefined) ? 'logarithm' : 'number';
  return {
    scoreLabel: '',
    unit: classes.length === 0 ? numberUnit : explainUncalibrated(saved) ? 'distance' : 'log odds',
    outputs: intercepts.length,
    getWeight: (column, output) => columns[column]![output]! - origin[output]!,
    getIntercept: (output) => intercepts[output]!,
  };
}

function explainLinear(saved: Saved): RowExplainer {
  const { facts } = saved;
  const [lines, fields] = [readLines(saved), listFields(facts, true)];
  const average = (rows: Background) =>
    upTo(facts.features).map((j) => sumBy(rows, (row) => row[j]!) / rows.length);
  return {
    unit: lines.unit,
    fields,
    needsBackground: facts.seen === undefined,
    explain(row, classIndex, background) {
      const means = facts.seen?.means ?? average(background);
      const { mean, adds } = createContributions({ lines, classIndex, means }, fields)(row);
      return toSteps({ mean: mean + getLabelOffset(facts), adds });
    },
  };
}

/** Explains any model by its predictions. The scores are those of `predictScores`. */
function explainPredictions(saved: Saved, isEnsemble = false): RowExplainer {
  const { facts } = saved;
  // Without its label, the model predicts a date as a number.
  const plain = { ...facts, schema: facts.schema && { ...facts.schema, label: null } };
  const model: MemberRowModel = openModel({ ...saved, facts: plain, isMember: true }, allModels);
  // A member takes encoded rows. An ensemble subtracts the offsets of columns itself.
  const offsets = isEnsemble ? listOffsets(facts) : [];
  const isDistance = facts.classes.length > 0 && explainUncalibrated(saved) !== undefined;
  const score = (cells: Float32Array, classIndex: number): number => {
    const row = offsets.length === 0 ? cells : Float64Array.from(cells);
    for (const { column, offset } of offsets) row[column]! += offset;
    if (facts.classes.length === 0) return model.predict(row) as number;
    if (isDistance)
      return fromDisplayValue('log odds', softmax(model.score!(row, {}))[classIndex]!);
    const probability = attempt(() => model.predictProba(row))?.[classIndex];
    return probability ?? Number(model.predict(row) === model.classes[classIndex]);
  };
  const fields = listFields(facts, false);
  return {
    unit: facts.classes.length === 0 ? 'number' : isDistance ? 'distance' : 'share',
    fields,
    needsBackground: true,
    *explain(row, classIndex, background) {
      const paths = drawPaths(fields, background.length);
      const scores: number[] = [];
      for (const cells of walkPaths(paths, fields, { row, getSampleRow: (i) => background[i]! })) {
        scores.push(score(cells, classIndex));
        yield;
      }
      return averagePaths(paths, scores);
    },
  };
}

/** Undefined unless the model is a classifier or a regressor. */
export function createRowExplainer(model: SavedModel): RowExplainer | undefined {
  const saved = model as Saved;
  const { kernel, task } = saved.facts;
  if (isInFamily(saved, ...treeFamilies)) return explainTrees(saved);
  if (isInFamily(saved, 'linear'))
    return kernel === 'rbf' ? explainPredictions(saved) : explainLinear(saved);
  if (saved.model === 'ensemble') return explainPredictions(saved, true);
  const isBlackBox = traits[saved.model]?.isBlackBox === true;
  return isBlackBox && task !== 'autoencoder' ? explainPredictions(saved) : undefined;
}
