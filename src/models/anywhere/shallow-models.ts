// All models except neural networks, by name.
import { configError } from '../../base/errors.ts';
import { tensorsOf } from '../store/tensors.ts';
import { openCentres } from '../clusters/one-row.ts';
import { openAtoms, openParts } from '../factors/factorize/one-row.ts';
import { sidesOf } from '../factors/mf/ids.ts';
import { openRatings, type Pair } from '../factors/mf/one-row.ts';
import { openComponents, openPlaces } from '../factors/one-row.ts';
import { openSearch } from '../neighbours/one-row.ts';
import { withoutClasses, type Family, type RowModel, type SavedModel } from './row-model.ts';
import { numbersBy, scoresBy } from './samples.ts';
import { tableModels } from './table-models.ts';
import { lda, medlda } from './texts.ts';

function ratings(saved: SavedModel): RowModel {
  const score = openRatings(saved.facts as never, sidesOf(saved), tensorsOf(saved.tensors));
  return {
    classes: [],
    probabilities: withoutClasses,
    predict(pair) {
      if (typeof pair === 'object' && pair !== null) return score(pair as Pair);
      throw configError('the row must have a user and an item', pair);
    },
  };
}

export const shallowModels: Family = {
  ...tableModels,
  neighbours: scoresBy(openSearch),
  kmeans: scoresBy(openCentres),
  pca: numbersBy(openComponents),
  dml: numbersBy(openPlaces),
  nmf: numbersBy(openParts),
  'sparse-coding': numbersBy(openAtoms),
  mf: ratings,
  lda,
  medlda,
};
