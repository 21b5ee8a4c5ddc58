// Names, options and summaries of all models, for the command line. The build (build/bundles/catalogue.mjs) replaces this
// module with its value, so that a command can read them without loading any model's code.
import { auto } from './auto/model.ts';
import type { AnyModel } from './registry.ts';
import { loadModels } from './registry.ts';

const fields = [
  'name',
  'summary',
  'formula',
  'purpose',
  'everyday',
  'input',
  'labels',
  'options',
  'defaultMaxIter',
  'tol',
  'traits',
  'otherNames',
  'nextSteps',
  'noWeights',
] as const;

export type CatalogueEntry = Pick<AnyModel, (typeof fields)[number]>;

const all: readonly CatalogueEntry[] = [auto, ...(await loadModels())];

/** All models, in the order of the registry. */
export const catalogue = all.map((model) => {
  const defined = fields.filter((field) => model[field] !== undefined);
  return Object.fromEntries(defined.map((field) => [field, model[field]])) as CatalogueEntry;
});
