// Networks, by name.
import { openNet } from '../nets/one-row.ts';
import type { Family, RowModel, SavedModel } from './row-model.ts';
import { numbersBy, scoresBy } from './samples.ts';

const net = (saved: SavedModel): RowModel => {
  const by = saved.facts['task'] === 'autoencoder' ? numbersBy : scoresBy;
  return by(openNet)(saved);
};

export const netModels: Family = { dnn: net, cnn: net };
