// Linear and tree models, by name.
import { createKernelScorer } from '../linear/svm/kernel/one-row.ts';
import { createLinearScorer, createLinearIntervalPredictor } from '../linear/one-row.ts';
import {
  createIntervalPredictor,
  createQuantilePredictor,
  createTreeScorer,
  readTreeValues,
} from '../trees/one-row.ts';
import type { ModelOpeners } from './row-model.ts';
import { createEncoder, readMargins, scoreModelOpener } from './samples.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { listModels, treeFamilies } from '../traits/families.ts';

const linear = scoreModelOpener(
  (facts: Parameters<typeof createKernelScorer>[0], tensors) =>
    ('gamma' in facts ? createKernelScorer : createLinearScorer)(facts, tensors),
  createLinearIntervalPredictor,
);

const openTrees = scoreModelOpener(
  (facts: Parameters<typeof createTreeScorer>[0], tensors) =>
    createTreeScorer(facts, readTreeValues(facts, tensors)),
  createIntervalPredictor,
  { allowsNaN: true },
);

const trees: ModelOpeners[string] = (saved) => {
  const facts = saved.facts as Parameters<typeof createTreeScorer>[0];
  if (!facts.quantiles) return openTrees(saved);
  const predict = createQuantilePredictor(facts, createTensorLookup(saved.tensors));
  const [encode, offset] = [createEncoder(facts, true), getLabelOffset(saved.facts)];
  return {
    ...openTrees(saved),
    quantiles(row, options) {
      const x = encode(row);
      const margin = readMargins(saved.facts, x, options)?.[0] ?? 0;
      return predict(x).map((value) => value + offset + margin);
    },
  };
};

export const tableModels: ModelOpeners = Object.fromEntries([
  ...listModels('linear').map((name) => [name, linear] as const),
  ...listModels(...treeFamilies).map((name) => [name, trees] as const),
]);
