// The code of a saved ensemble. It is no model to train: assemble.ts makes one of trained members.
import { throwConfigError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { noMetrics, withSharedMetrics } from '../core/evaluate/shared-metrics.ts';
import type { Model } from '../core/model.ts';
import { predictEnsemble, type EnsembleContext } from './predict.ts';
import { ensembleName, explainNoProbabilities } from './stored.ts';

export const createEnsembleModel = (findModel: EnsembleContext['findModel']): Model<Samples> =>
  withSharedMetrics<Model<Samples>>({
    name: ensembleName,
    summary: 'several models that predict as one',
    purpose: 'column',
    defaultMaxIter: 1,
    options: [],
    input: 'samples',
    coded: true,
    labelsBy: ({ task }) => (task === 'regression' ? 'number' : 'class'),
    noProbabilities: explainNoProbabilities,
    rules: ({ check }) => check(false, 'the card of an ensemble must have its checksum'),
    train: () =>
      throwConfigError('an ensemble is made of trained models: train auto, or one model'),
    evaluate: noMetrics,
    predict: (session, trained, data) => predictEnsemble({ session, findModel }, trained, data),
  });
