// How much of a warm start's update to keep, for models that would otherwise memorize a small batch. Early stopping alone
// cannot prevent that: among many rounds, one does well on a few validation rows by chance.
//
// If the validation rows clearly favour the update, the data has changed or the model had more to learn, and all of it is kept.
// Otherwise the batch counts as it would in a training on all rows, by its share of their weight.
import { sumBy } from '../../../base/lists.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, SharedFacts } from '../model.ts';
import { weightOf } from '../prepare/sample-weights.ts';

/** See `findLackingClasses`. A warm start adds it to the request of its training. */
type LackingClasses = 'some' | 'all but one';

export type Update = {
  readonly data: Samples;
  readonly from?: { readonly facts: SharedFacts } | undefined;
  readonly lacksClasses?: LackingClasses;
};

/** The mean loss of a fold's validation rows, by the saved and by the updated model. */
export type Validation = Readonly<Record<'before' | 'after' | 'rows', number>>;

/** A log-likelihood ratio that is very strong evidence (Kass and Raftery 1995). Chance reaches it in under 1 % of cases. */
const minEvidence = 5;

/** The metadata `seenWeight` after a training; absent if the model of a warm start lacks it. */
export function addSeenWeight({ data, from }: Update): Pick<SharedFacts, 'seenWeight'> {
  const earlier = from === undefined ? 0 : from.facts.seenWeight;
  return typeof earlier === 'number' ? { seenWeight: Math.fround(earlier + weightOf(data)) } : {};
}

/**
 * The log-likelihood ratio. Unless the loss is a log loss, it is that of normal errors, whose variance is in proportion
 * to the loss. Outliers inflate it, so no fold counts for more than the median one.
 */
function measureEvidence(folds: readonly Validation[], isLogLoss: boolean): number {
  const ratios = folds.map(
    ({ before, after, rows }) => rows * (isLogLoss ? before - after : Math.log(before / after) / 2),
  );
  // Two losses of 0 have no ratio.
  const sorted = ratios.map((ratio) => ratio || 0).sort((a, b) => a - b);
  return sumBy(sorted, (ratio) => Math.min(ratio, sorted[(sorted.length - 1) >> 1]!));
}

export const hasClearGain = (fold: Validation, isLogLoss: boolean): boolean =>
  measureEvidence([fold], isLogLoss) > minEvidence;

/**
 * True if the validation rows justify forgetting earlier ones. The prior odds of a change are the batch's share of all rows.
 * So false alarms grow with the logarithm of the rows, and not with the number of updates.
 */
export function showsChange(update: Update, folds: readonly Validation[], isLogLoss: boolean) {
  if (update.lacksClasses) return false;
  // The length of the update was chosen on these rows, and can fit one of them exactly.
  const free = folds.map((fold) => ({ ...fold, rows: fold.rows - 1 }));
  return measureEvidence(free, isLogLoss) + Math.log(computeBatchShare(update) || 1) > minEvidence;
}

/**
 * Set if the batch has a single class, or lacks one that chance would have included. It then cannot be all rows so far, and its
 * validation rows would reward a model that forgets the other classes. So it counts by its share. `rows`: by class.
 */
export function findLackingClasses(
  { data, from }: Update,
  rows: readonly number[],
): LackingClasses | undefined {
  if (rows.filter((count) => count > 0).length === 1) return 'all but one';
  const countExpected = (k: number) =>
    data.rows * (from!.facts.seen?.classes?.[k]?.share ?? 1 / rows.length);
  return rows.some((count, k) => count === 0 && countExpected(k) > minEvidence)
    ? 'some'
    : undefined;
}

export const lacksClasses = (update: Update): boolean => update.lacksClasses !== undefined;

export const hasOneClass = (update: Update): boolean => update.lacksClasses === 'all but one';

/** The batch's share of all rows so far; 0 if the saved model has not counted its own. */
export function computeBatchShare(update: Update): number {
  const { seenWeight = Infinity } = addSeenWeight(update);
  return Math.min(1, weightOf(update.data) / seenWeight);
}

/** The setting `updateShare` of a model that limit-update.ts limits. */
export const describeShare = (value: number) =>
  ({ value, source: 'trial', by: 'update-share' }) as const;

export function sayShare({ say }: Session, share: number, advice: Message = ''): void {
  const kept = `the batch gets ${Number((100 * share).toPrecision(2))}% of the weight`;
  say?.(msg`warm start: validation rows show no clear gain, so ${kept}${advice}`);
}

/** The share of the update to keep. `option`: the option that asks for all of it. */
export function chooseUpdateShare(
  session: Session,
  update: Update,
  {
    folds,
    option,
  }: { readonly folds: readonly Validation[]; readonly option: 'n-estimators' | 'max-iter' },
): number {
  if (showsChange(update, folds, update.data.classes.length > 0)) return 1;
  const share = computeBatchShare(update);
  if (!update.lacksClasses) sayShare(session, share, msg`; --${option} keeps the whole update`);
  return share;
}
