// What a model family needs to know of an old checkpoint, and what it makes of it. Only the files of this folder know how
// earlier releases trained. src/jobs/checkpoint/upgrade.ts calls them before a training resumes.
import type { SavedRun, Session, TrainRequest } from '../core/model.ts';
import type { Setting } from '../core/settings/settings.ts';

/** The changes to training, oldest first, by the keys that mark them in a state. */
export const trainingChanges = [
  // Columns that occur in no row are left out.
  'occurring',
  // Linear models centre columns far from zero, and dml preconditions them.
  'centred',
  // Numeric labels have an offset and a scale.
  'labelScaling',
  // The windows of lda may have more than 64 tokens for each word.
  'longWindows',
  // Trees have category blocks, and defaults that change gradually with size.
  'gradualTrees',
  // The defaults of 1.1.0: other penalties, cross-validated trials, and trials in warm starts.
  'validatedDefaults',
  // A state has the settings that rules and trials have chosen, so later changes of defaults need no mark.
  'storedSettings',
  // The nodes of a forest rank categories, and its leaf size does not depend on the unit of the weights.
  'nodeRanks',
  // Boosting bounds the steps of all losses, and Huber's δ follows the residuals.
  'boundedSteps',
  // nmf may start from columns.
  'columnStart',
  // The bags of a forest keep the copies of a row together.
  'copyBags',
  // A search and auto leave out the rows of the evaluation. Before, only a search did, and only for --test N%.
  'reservedTests',
  // Rows on disk are searched for copies.
  'copiesOnDisk',
  // The counts of an aggregated table are divided into slices.
  'dividedCounts',
  // The trial of fm has a patience of several epochs.
  'fmPatience',
  // An update of mf fits its batch with a share of the shrinkage.
  'sharedShrinkage',
  // A Gaussian mixture adds noise to categories and flags.
  'dequantized',
  // A base margin of two classes is always the log odds of the second.
  'fixedMargins',
  // Class weights do not count towards the rows of a forest's leaf.
  'countedLeaves',
] as const;

/** The changes to the rows that a model gets. The identity of a state marks them. */
type RowChange = 'weightsAtLoad' | 'innerSplits' | 'addedColumns';

export type OldCheckpoint = {
  /** True if the training began before this change. */
  predates(change: (typeof trainingChanges)[number] | RowChange): boolean;
  /** The state of the training's n-th run, if it has one. */
  peek(run: number): SavedRun | undefined;
  /** Its finished trials, in order, each with the number of the run that was next when it began. */
  readonly trials: readonly {
    readonly run: number;
    readonly name: string;
    readonly result: unknown;
  }[];
};

/** Settings that replace rules and trials, as in a replay. An option that the user has set wins. */
export type Upgrade = Readonly<Record<string, Setting['value'] | undefined>>;

/**
 * All hosts call it, and must get the same result. `request` is as the job has it: the labels have no offset yet. With
 * several targets it is called again for each, whose settings apply if the target gets a model of its own.
 */
export type Upgrader<Data, Options> = (
  session: Session,
  request: TrainRequest<Data, Options> & Readonly<Record<'targetIndex' | 'targetCount', number>>,
  old: OldCheckpoint,
) => Upgrade | Promise<Upgrade>;
