// Calls the kernels of models with named arguments.
import { callsBy } from '../memory/named.ts';
import { modelArguments } from '../memory/model-arguments.ts';

export const call = callsBy(modelArguments);
