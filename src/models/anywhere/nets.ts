// perpetuum/anywhere for networks only.
import { createOpener } from './row-model.ts';
import { netModels } from './net-models.ts';

export type { Row } from './cells.ts';
export type { Prediction, RowModel, TargetsPrediction } from './row-model.ts';
export type { SystemError } from '../../base/errors.ts';

/** Opens a saved neural network from its parsed model.json and the bytes of its weights.safetensors. */
export const open = createOpener(netModels);
