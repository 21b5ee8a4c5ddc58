// All models that predict a row without kernels. Used by the library, and by pages that must open any kind of model.
import { netModels } from './net-models.ts';
import { createOpener, type ModelOpeners } from './row-model.ts';
import { shallowModels } from './shallow-models.ts';

export const allModels: ModelOpeners = { ...shallowModels, ...netModels };
export const openAny = createOpener(allModels);
