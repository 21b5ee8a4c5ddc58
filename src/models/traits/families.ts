// Lists of models for shared code, which names none itself.
import { traits } from './by-model.ts';
import type { Family } from './traits.ts';

export const treeFamilies = ['tree', 'forest', 'boosting'] as const;

export const isInFamily = ({ model }: { readonly model: string }, ...families: Family[]): boolean =>
  families.some((family) => traits[model]?.family === family);

/** In the order of the registry. */
export const listModels = (...families: Family[]): string[] =>
  Object.keys(traits).filter((model) => isInFamily({ model }, ...families));
