// Linear and tree models, by name.
import { openKernel } from '../linear/svm/kernel/one-row.ts';
import { openLine, openLineInterval } from '../linear/one-row.ts';
import { openInterval, openWalk, valuesIn } from '../trees/one-row.ts';
import type { Family } from './row-model.ts';
import { scoresBy } from './samples.ts';

const line = scoresBy(openLine, openLineInterval);

const trees = scoresBy(
  (facts: Parameters<typeof openWalk>[0], tensors) => openWalk(facts, valuesIn(facts, tensors)),
  openInterval,
);

export const tableModels: Family = {
  logistic: line,
  mlr: line,
  svm: scoresBy((facts: Parameters<typeof openKernel>[0], tensors) =>
    ('gamma' in facts ? openKernel : openLine)(facts, tensors),
  ),
  lasso: line,
  'elastic-net': line,
  svr: line,
  'random-forest': trees,
  boosting: trees,
};
