// Checks the saved topics of lda and medlda: see src/models/store/stored.ts.
import type { StateRules } from '../../store/stored-rules.ts';
import { SystemError } from '../../../base/errors.ts';

const maxCount = 2 ** 31;

/** Checks sparse topic counts of `lists` words or documents. */
function checkCounts(stored: StateRules, name: string, lists: number, nComponents: number): void {
  const entries = stored.starts(`${name}_starts`, lists);
  stored.integers(`${name}_topics`, entries, [0, nComponents]);
  stored.integers(`${name}_counts`, entries, [1, maxCount]);
}

export function ldaState(stored: StateRules): void {
  const [nComponents, words] = [stored.count('nComponents', 1), stored.count('words', 1)];
  const alpha = stored.numbers('alpha');
  const positive = alpha.length === nComponents && alpha.every((value) => value > 0);
  stored.check(positive, `"alpha" must be ${nComponents} numbers above 0`);
  stored.check(stored.number('beta') > 0, '"beta" must be above 0');
  stored.count('base', 0);
  stored.texts('classes');
  const { length } = stored.texts('vocabulary');
  stored.check(length === 0 || length === words, `"vocabulary" must be ${words} words or none`);
  checkCounts(stored, 'word', words, nComponents);
  stored.integers('topic_totals', nComponents, [0, maxCount]);
  // A model trained with --spill stores no per-document topics.
  const documents = stored.length('doc_starts') === 1 ? 0 : stored.count('documents', 0);
  checkCounts(stored, 'doc', documents, nComponents);
}

export function medldaState(stored: StateRules): void {
  ldaState(stored);
  const [nComponents, words] = [stored.count('nComponents', 1), stored.count('words', 1)];
  stored.count('samples', 1);
  checkCounts(stored, 'mean', words, nComponents);
  stored.integers('mean_totals', nComponents, [0, maxCount]);
  stored.floats('class_weights', [stored.texts('classes').length, nComponents]);
}

function refuseTopicSize(found: string): never {
  const rule = `a topic must have fewer than ${maxCount} tokens`;
  throw new SystemError('ERR_LIMIT', `${rule}; ${found}\nuse more topics or fewer documents`);
}

/** @throws ERR_LIMIT if even equal topics would have more tokens than an i32 counts */
export function checkTopicSize({ tokens }: { readonly tokens: number }, nComponents: number): void {
  if (tokens / nComponents >= maxCount)
    refuseTopicSize(`found ${tokens} tokens for ${nComponents} topics`);
}

/** @throws ERR_LIMIT if a topic has grown past that during the training, so that its total has wrapped around */
export function checkTopicTotals(totals: Int32Array): void {
  const topic = totals.findIndex((total) => total < 0);
  if (topic >= 0) refuseTopicSize(`topic ${topic} has grown to ${totals[topic]! >>> 0}`);
}
