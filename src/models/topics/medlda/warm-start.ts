// Warm start of medlda: the topics as in ../shared/warm-start.ts, and the class weights. New classes begin with
// weights of 0, and absent ones keep theirs. A batch of new documents changes the weights by its share of all tokens.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import { listNewClasses } from '../../core/warm-start/extend-model.ts';
import { keepAbsentClasses } from '../../core/warm-start/keep-absent.ts';
import { countClassRows } from '../../core/prepare/label-values.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { moveClassesOnHost } from '../../store/host-classes.ts';
import { addSavedCounts, loadWarmStartTopics } from '../shared/warm-start.ts';
import { listLabels } from './sets.ts';
import type { MedldaFacts } from './options.ts';

const axes = { tensors: { class_weights: { class: 0 } } };

/** `given`: the documents as they were read. `data`: the same, with a class for each label if they have several. */
type Batch = { readonly data: Corpus; readonly given: Corpus; readonly nComponents: number };

/** Returns the initial topics and weights, and a function that merges its result with the saved model. */
export async function prepareWarmStart(
  session: Session,
  from: TrainedModel<MedldaFacts>,
  batch: Batch,
) {
  const { arena } = session.host;
  const { data, given } = batch;
  const saved = from.facts;
  const topics = await loadWarmStartTopics(session, from, batch);
  const weights = findTensor(moveClassesOnHost(arena, from, data.classes), 'class_weights')!;
  const labels = new Set(data.sets && listLabels(given));
  const rows = data.sets
    ? data.classes.map((label) => Number(labels.has(label)))
    : await countClassRows(data, { arena, world: session.world });
  // With several labels, each class has its own threshold at 0, so the scores must not be shifted.
  const newClasses = data.sets ? [...data.classes.keys()] : listNewClasses(from, data.classes);
  return {
    first: { ...topics, weights: weights.at },
    merge(trained: TrainedModel<MedldaFacts>): TrainedModel<MedldaFacts> {
      const update = { from: { ...from, tensors: [weights] }, tensors: trained.tensors };
      keepAbsentClasses(arena, update, { rows, newClasses, axes });
      if (!topics.isPrior) return trained;
      const { samples, tokens } = trained.facts;
      // The weights were fitted to the batch alone. A new class needs all of them, to be told from the others.
      if (data.classes.length === saved.classes.length) {
        const [share, before] = [tokens / (tokens + saved.tokens), viewFloats(arena, weights)];
        const after = viewFloats(arena, findTensor(trained, 'class_weights')!);
        after.set(before.map((weight, i) => weight + share * (after[i]! - weight)));
      }
      const words = addSavedCounts(arena, { from, tensors: trained.tensors }, 'word');
      const tensors = addSavedCounts(
        arena,
        { from, tensors: words },
        'mean',
        samples / saved.samples,
      );
      return { ...trained, facts: { ...trained.facts, tokens: tokens + saved.tokens }, tensors };
    },
  };
}
