// perpetuum/anywhere for linear models and trees only, for smaller pages.
import { createOpener } from './row-model.ts';
import { tableModels } from './table-models.ts';

export type { Row } from './cells.ts';
export type { Prediction, RowModel, TargetsPrediction } from './row-model.ts';
export type { SystemError } from '../../base/errors.ts';

/** Opens a saved model of tabular data from its parsed model.json and the bytes of its weights.safetensors. */
export const open = createOpener(tableModels);
