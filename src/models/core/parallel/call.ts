// Calls the kernels of models with named arguments.
import { createKernelBinder, createNamedCaller } from '../../../engine/memory/named.ts';
import { modelArguments } from '../../../engine/memory/model-arguments.ts';

export const call = createNamedCaller(modelArguments);
export const bindKernel = createKernelBinder(modelArguments);
