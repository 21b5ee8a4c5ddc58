// Warm start of a linear model x·w + b: the weights that the batch cannot determine keep their saved values.
//
//   a constant column, x_j = c      only w_j c + b is determined: w_j is restored, and b makes up for it.
//                                   Absent categories and words are the case c = 0.
//   a column of categories          only w_j + b is determined, for each category j of the batch. These weights are
//                                   shifted together, against b, until their mean is as before. An absent category
//                                   thus keeps its distance from the others.
//
// Neither changes a prediction for the batch.
import { isFloat64Array } from '../../../base/built-ins.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { computeMeanAndStdDev } from '../parallel/moments.ts';
import { findTensor, viewFloats } from './axes.ts';
import { findPartialFeatures } from './one-hot-features.ts';
import type { Definition } from '../model/definition.ts';
import type { Session, Tensor, TrainedModel } from '../model.ts';
import { filterRows } from '../../splits/attributes.ts';
import { listFittedTensors } from '../train/fit-result.ts';

/** `weights`: columns × outputs. `intercepts`: one for each output; undefined without an intercept. */
type LinearModel = {
  readonly weights: Float32Array;
  readonly intercepts: Float32Array | Float64Array | undefined;
};

/** The means of all columns, and the columns that are constant. */
type Batch = { readonly means: Float64Array; readonly constants: Int32Array };

/** Models of numbers store the intercept as a fact, classifiers as a tensor. */
function viewLinearModel(
  arena: Arena,
  model: Pick<TrainedModel, 'facts' | 'tensors'>,
): LinearModel {
  const [tensor, fact] = [findTensor(model, 'intercept'), model.facts.intercept];
  return {
    weights: viewFloats(arena, findTensor(model, 'weights')!),
    intercepts:
      typeof fact === 'number' ? Float64Array.of(fact) : tensor && viewFloats(arena, tensor),
  };
}

const interceptFact = ({ intercepts }: LinearModel) =>
  isFloat64Array(intercepts) && { intercept: intercepts[0]! };

async function measureBatch(session: Session, data: Samples, hasIntercept: boolean) {
  const mark = session.host.arena.mark();
  const { means, deviations } = await computeMeanAndStdDev(session, data);
  session.host.arena.release(mark);
  const isConstant = (j: number) => deviations[j] === 0 && (hasIntercept || means[j] === 0);
  // Rounding removes the bits that depend on the number of hosts.
  return {
    means: means.map(Math.fround),
    constants: filterRows(means.length, isConstant),
  };
}

/** Sets the weights of the constant columns to `values`, or to 0. The intercepts make up for the change. */
function setConstants(
  { weights, intercepts }: LinearModel,
  batch: Batch,
  values?: Float32Array,
): void {
  const outputs = weights.length / batch.means.length;
  for (const j of batch.constants) {
    for (let k = 0, at = j * outputs; k < outputs; k++, at++) {
      const value = values?.[at] ?? 0;
      if (intercepts) intercepts[k]! += (weights[at]! - value) * batch.means[j]!;
      weights[at] = value;
    }
  }
}

/** The saved model without its weights of constant columns. Solvers then have no penalty to pay for them. */
function dropConstants(arena: Arena, from: TrainedModel, batch: Batch): TrainedModel {
  const tensors = from.tensors.map((tensor): Tensor => {
    const bytes = viewFloats(arena, tensor).byteLength;
    const at = arena.allocate(bytes + 16);
    arena.copy(at, tensor.at, bytes);
    return { ...tensor, at };
  });
  const linear = viewLinearModel(arena, { ...from, tensors });
  setConstants(linear, batch);
  return { ...from, facts: { ...from.facts, ...interceptFact(linear) }, tensors };
}

/** Whether a column is 0 throughout the batch, although the saved model has a weight for it. */
function createAbsenceTest({ weights }: LinearModel, { means, constants }: Batch) {
  const outputs = weights.length / means.length;
  const hasWeight = (j: number) => weights.subarray(j * outputs, (j + 1) * outputs).some(Boolean);
  const absent = new Set(constants.filter((j) => means[j] === 0 && hasWeight(j)));
  return (column: number) => absent.has(column);
}

/** Shifts the categories of the batch against the intercept. `isNew`: true for a column that the saved model lacks. */
function anchorCategories(
  { before, after }: Readonly<Record<'before' | 'after', LinearModel>>,
  { means, features }: { readonly means: Float64Array; readonly features: readonly number[][] },
  isNew: (column: number) => boolean,
): void {
  const intercepts = after.intercepts!;
  const outputs = intercepts.length;
  for (let k = 0; k < outputs; k++) {
    const sumChanges = (columns: readonly number[]) =>
      columns.reduce((sum, j) => {
        const at = j * outputs + k;
        return sum + means[j]! * (after.weights[at]! - before.weights[at]!);
      }, 0);
    // The change of the batch's mean score.
    let level = sumChanges([...means.keys()]) + intercepts[k]! - (before.intercepts?.[k] ?? 0);
    for (const present of features) {
      const anchors = present.filter((j) => !isNew(j));
      const share = anchors.reduce((sum, j) => sum + means[j]!, 0);
      // If the batch has only new categories, they account for the change of the mean score.
      const shift = share > 0 ? sumChanges(anchors) / share : sumChanges(present) - level;
      if (share === 0) level = 0;
      for (const j of present) after.weights[j * outputs + k]! -= shift;
      intercepts[k]! += shift;
    }
  }
}

/** For a linear model. */
export function withPreservedWeights(model: Definition): Definition {
  const train: Definition['train'] = async (session, request) => {
    const { data, from, options, newColumns } = request;
    if (from === undefined) return model.train(session, request);
    const { arena } = session.host;
    const before = viewLinearModel(arena, from);
    const hasIntercept = options['fitIntercept'] !== false;
    const batch = await measureBatch(session, data, hasIntercept);
    const columns = { means: batch.means, isAbsent: createAbsenceTest(before, batch) };
    const features = hasIntercept ? await findPartialFeatures(session, data, columns) : [];
    if (batch.constants.length === 0 && features.length === 0) return model.train(session, request);
    const fitResult = await model.train(session, {
      ...request,
      from: dropConstants(arena, from, batch),
    });
    const facts = { ...data, features: data.columns, ...fitResult.facts };
    const tensors = listFittedTensors(model.state, facts, fitResult.tensors);
    const after = viewLinearModel(arena, { facts: fitResult.facts, tensors });
    setConstants(after, batch, before.weights);
    if (features.length > 0) {
      anchorCategories({ before, after }, { ...batch, features }, (j) => newColumns?.[j] === 1);
    }
    const count = () => ({ nonzeros: after.weights.filter((weight) => weight !== 0).length });
    return {
      ...fitResult,
      facts: {
        ...fitResult.facts,
        ...interceptFact(after),
        ...('nonzeros' in fitResult.facts && count()),
      },
      ...(fitResult.evaluate === undefined &&
        fitResult.metrics?.['nonzeros'] !== undefined && {
          metrics: { ...fitResult.metrics, ...count() },
        }),
    };
  };
  return { ...model, train };
}
