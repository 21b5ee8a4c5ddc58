// Networks, by name.
import { createNetPredictor } from '../nets/one-row.ts';
import type { ModelOpeners, RowModel, SavedModel } from './row-model.ts';
import { vectorModelOpener, scoreModelOpener } from './samples.ts';

const openNetModel = (saved: SavedModel): RowModel => {
  const createOpener = saved.facts.task === 'autoencoder' ? vectorModelOpener : scoreModelOpener;
  return createOpener(createNetPredictor)(saved);
};

export const netModels: ModelOpeners = { dnn: openNetModel, cnn: openNetModel };
