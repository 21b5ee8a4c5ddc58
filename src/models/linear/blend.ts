// Keeps a share of the update of a linear model: w = w₀ + share · (w₁ − w₀). See core/warm-start/limit-update.ts.
//
// New categories, words and classes have nothing to be averaged with, and get their whole update. With an L1 penalty, a
// weight of 0 stays 0, and the intercept makes up for it.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { featureWidth } from '../../engine/dataset/schema.ts';
import type { TrainedModel } from '../core/model.ts';
import { computeMeanAndStdDev } from '../core/parallel/moments.ts';
import { findTensor, type Refit } from '../core/warm-start/axes.ts';
import { copyFloats, replaceFloats } from '../core/warm-start/open-scales.ts';

/** 1 for each new column that holds a category or a word. */
function markNewIndicators({ schema, columns }: Samples, newColumns: Uint8Array | undefined) {
  const mask = new Uint8Array(columns);
  for (const feature of schema?.features ?? []) {
    if (feature.kind !== 'category' && feature.kind !== 'words') continue;
    mask.fill(1, feature.to, feature.to + featureWidth(feature));
  }
  return mask.map((isIndicator, j) => isIndicator & (newColumns?.[j] ?? 0));
}

/** These facts describe the earlier rows better than the batch can. */
function selectLastingFacts({ facts }: TrainedModel, hasGrown: boolean) {
  const names = hasGrown ? ['interval'] : ['interval', 'estimates', 'seen'];
  return Object.fromEntries(names.flatMap((name) => (name in facts ? [[name, facts[name]]] : [])));
}

export const blendLinear =
  (isSparse: boolean): NonNullable<Refit['createBlend']> =>
  async (session, { from, data, newColumns, savedClassCount }) => {
    const { arena } = session.host;
    const mark = arena.mark();
    const means = (await computeMeanAndStdDev(session, data)).means.map(Math.fround);
    arena.release(mark);
    const isWhole = markNewIndicators(data, newColumns);
    const outputs = findTensor(from, 'weights')!.shape[1] ?? 1;
    const isNewClass = (k: number) => outputs > 1 && k >= savedClassCount;
    // Models of numbers store the intercept as a fact, classifiers as a tensor.
    const readIntercepts = (model: TrainedModel) =>
      typeof model.facts.intercept === 'number'
        ? Float64Array.of(model.facts.intercept)
        : Float64Array.from(copyFloats(arena, model, 'intercept'));
    const [saved, savedIntercepts] = [copyFloats(arena, from, 'weights'), readIntercepts(from)];
    const savedCalibration = copyFloats(arena, from, 'calibration');
    const hasGrown =
      from.facts.seen?.means.length !== data.columns || data.classes.length > savedClassCount;
    return (fitted, share) => {
      const move = (before: number, after: number) => before + share * (after - before);
      const intercepts = readIntercepts(fitted).map((value, k) =>
        isNewClass(k) ? value : move(savedIntercepts[k]!, value),
      );
      const hasIntercept = intercepts.some(Boolean);
      const weights = copyFloats(arena, fitted, 'weights').map((value, at) => {
        const [j, k] = [Math.floor(at / outputs), at % outputs];
        if (isWhole[j] === 1 || isNewClass(k)) return value;
        if (!isSparse || saved[at] !== 0) return move(saved[at]!, value);
        if (hasIntercept) intercepts[k]! += share * value * means[j]!;
        return 0;
      });
      const batchCalibration = copyFloats(arena, fitted, 'calibration');
      const calibration =
        batchCalibration.length === savedCalibration.length
          ? batchCalibration.map((value, i) => move(savedCalibration[i]!, value))
          : batchCalibration;
      const facts = {
        ...fitted.facts,
        ...selectLastingFacts(from, hasGrown),
        ...(typeof fitted.facts.intercept === 'number' && { intercept: intercepts[0]! }),
        ...('nonzeros' in fitted.facts && { nonzeros: weights.filter(Boolean).length }),
      };
      const tensors = { weights, calibration, intercept: Float32Array.from(intercepts) };
      return replaceFloats(arena, { ...fitted, facts }, tensors);
    };
  };
