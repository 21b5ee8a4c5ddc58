// All models that predict a row without kernels. Used by the library, and by pages that must open any kind of model.
import { openEnsemble } from './ensemble.ts';
import { netModels } from './net-models.ts';
import { createOpener, type ModelOpeners } from './row-model.ts';
import { shallowModels } from './shallow-models.ts';

export const allModels: ModelOpeners = { ...shallowModels, ...netModels, ensemble: openEnsemble };
export const openAny = createOpener(allModels);
