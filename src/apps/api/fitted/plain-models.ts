// The saved form of models without weights: a card whose facts are the model's whole state. Only `load` opens them.
import type { plainModelNames } from '../../../models/store/library-models.ts';
import type { Fitted, FitSummary } from './fitted.ts';

/** The summary of a fit that optimizes nothing. */
export const trivialSummary: FitSummary = {
  objective: 0,
  metrics: {},
  converged: true,
  gap: 0,
  tol: null,
  nIter: 1,
  clocks: 0,
  notes: [],
};

export const toPlainFitted = (model: (typeof plainModelNames)[number], state: object): Fitted => ({
  model,
  facts: { state },
  tensors: [],
  options: {},
  summary: trivialSummary,
  training: {},
});
