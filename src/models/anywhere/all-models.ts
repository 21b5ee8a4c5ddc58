// All models that predict a row without kernels. Used by the library, and by pages that must open any kind of model.
import { netModels } from './net-models.ts';
import { openerOf, type Family } from './row-model.ts';
import { shallowModels } from './shallow-models.ts';

export const allModels: Family = { ...shallowModels, ...netModels };
export const openAny = openerOf(allModels);
