// perpetuum/anywhere: predictions of saved models without files, threads and WebAssembly, as in browsers and edge
// workers.
//
//     const model = open(card, weights);                      // model.json as an object, weights.safetensors as bytes
//     model.predict({ age: 47, city: 'Oslo', income: null });
//     model.targets?.['price']                                // for several targets, the model of one
import { openAny } from './all-models.ts';

export type { Row } from './cells.ts';
export type { Prediction, PredictionInterval, RowModel, TargetsPrediction } from './row-model.ts';
export type { SystemError } from '../../base/errors.ts';

/** Opens a saved model from its parsed model.json and the bytes of its weights.safetensors. */
export const open = openAny;
