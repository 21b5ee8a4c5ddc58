// All models except neural networks, by name.
import { configError } from '../../base/errors.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { createClusterPredictor } from '../clusters/one-row.ts';
import { createDictionaryEncoder, createNmfEncoder } from '../factors/factorize/one-row.ts';
import { createFmScorer, isSparseRow } from '../factors/fm/one-row.ts';
import { readIdMaps } from '../factors/mf/ids.ts';
import { createRatingPredictor, type UserItemPair } from '../factors/mf/one-row.ts';
import { createPcaProjector, createDmlProjector } from '../factors/one-row.ts';
import { createAnomalyScorer } from '../isolation/one-row.ts';
import { createBayesScorer } from '../bayes/one-row.ts';
import type { MixtureFacts } from '../mixture/components.ts';
import { createMixtureScorer } from '../mixture/one-row.ts';
import { createIndexFinder } from '../neighbours/one-row.ts';
import { createUmapProjector } from '../umap/one-row.ts';
import { createPointModels } from './point-models.ts';
import { throwNoClasses, type ModelOpeners, type RowModel, type SavedModel } from './row-model.ts';
import { createEncoder, vectorModelOpener, scoreModelOpener } from './samples.ts';
import { tableModels } from './table-models.ts';
import { openLdaModel, openMedldaModel } from './texts.ts';
import type { FmFacts } from '../factors/fm/stored.ts';
import type { MfFacts } from '../factors/mf/packed.ts';

function openRatingModel(saved: SavedModel): RowModel {
  const score = createRatingPredictor(
    saved.facts as MfFacts,
    readIdMaps(saved),
    createTensorLookup(saved.tensors),
  );
  return {
    classes: [],
    predictProba: throwNoClasses,
    predict(pair) {
      if (typeof pair === 'object' && pair !== null) return score(pair as UserItemPair);
      throw configError('the row must have a user and an item', pair);
    },
  };
}

function openFmModel(saved: SavedModel): RowModel {
  const readRow = saved.tensors.find(({ name }) => name === 'embeddings')?.readRow;
  const openEncoder: typeof createEncoder = (facts) => {
    const encode = createEncoder(facts);
    const takesSparseRows = facts.schema === undefined && facts.columnOffsets === undefined;
    // The scorer reads a sparse row as it is.
    return (row) => (takesSparseRows && isSparseRow(row) ? (row as never) : encode(row));
  };
  const open = scoreModelOpener(
    (facts: FmFacts, tensors) => createFmScorer(facts, tensors, readRow),
    undefined,
    { openEncoder },
  );
  return open(saved);
}

/** The components take the place of classes. */
function openMixtureModel(saved: SavedModel): RowModel {
  const labels = (saved.facts as MixtureFacts).mixingWeights.map((_, k) => k);
  const facts = { ...saved.facts, classes: labels.map(String), labels };
  return scoreModelOpener(createMixtureScorer)({ ...saved, facts });
}

export const shallowModels: ModelOpeners = {
  ...tableModels,
  ...createPointModels(undefined),
  fm: openFmModel,
  kmeans: scoreModelOpener(createClusterPredictor),
  'isolation-forest': vectorModelOpener(createAnomalyScorer, { allowsNaN: true }),
  pca: vectorModelOpener(createPcaProjector),
  'truncated-svd': vectorModelOpener(createPcaProjector),
  'naive-bayes': scoreModelOpener(createBayesScorer),
  'gaussian-mixture': openMixtureModel,
  'neighbour-search': vectorModelOpener(createIndexFinder),
  umap: vectorModelOpener(createUmapProjector),
  dml: vectorModelOpener(createDmlProjector),
  nmf: vectorModelOpener(createNmfEncoder),
  'sparse-coding': vectorModelOpener(createDictionaryEncoder),
  mf: openRatingModel,
  lda: openLdaModel,
  medlda: openMedldaModel,
};
