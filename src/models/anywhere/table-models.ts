// Linear and tree models, by name.
import { createKernelScorer } from '../linear/svm/kernel/one-row.ts';
import { createLinearScorer, createLinearIntervalPredictor } from '../linear/one-row.ts';
import { createIntervalPredictor, createTreeScorer, readTreeValues } from '../trees/one-row.ts';
import { treeEnsembles } from '../trees/stored.ts';
import type { ModelOpeners } from './row-model.ts';
import { scoreModelOpener } from './samples.ts';

const linear = scoreModelOpener(createLinearScorer, createLinearIntervalPredictor);

const trees = scoreModelOpener(
  (facts: Parameters<typeof createTreeScorer>[0], tensors) =>
    createTreeScorer(facts, readTreeValues(facts, tensors)),
  createIntervalPredictor,
  { allowsNaN: true },
);

export const tableModels: ModelOpeners = {
  logistic: linear,
  mlr: linear,
  svm: scoreModelOpener((facts: Parameters<typeof createKernelScorer>[0], tensors) =>
    ('gamma' in facts ? createKernelScorer : createLinearScorer)(facts, tensors),
  ),
  lasso: linear,
  'elastic-net': linear,
  svr: linear,
  ...Object.fromEntries(treeEnsembles.map((name) => [name, trees])),
};
