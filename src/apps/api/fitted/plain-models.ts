// The saved form of models without weights: a card whose facts are the model's whole state. Only `load` opens them.
import type { Fitted, FitSummary } from './fitted.ts';

const plainModelNames = ['dummy-classifier', 'polynomial-features'] as const;

export const isPlainModel = ({ model, facts }: Pick<Fitted, 'model' | 'facts'>): boolean =>
  plainModelNames.includes(model as never) && !('program' in facts);

/** The summary of a fit that optimizes nothing. */
export const trivialSummary: FitSummary = {
  objective: 0,
  metrics: {},
  converged: true,
  gap: 0,
  tol: null,
  tolerance: null,
  nIter: 1,
  passes: 1,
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
