// The one place where a checkpoint of an earlier release is told from a current one. It becomes loader options, and settings
// (src/models/upgrade). The rest of the job knows nothing of its age.
//
// A state has a mark for each change that its release had. The states of an upgraded training lack the same marks as the
// one that it resumed, so they get the same upgrade.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Checkpointer, Session, TrainRequest } from '../../models/core/model.ts';
import { trainingChanges } from '../../models/upgrade/upgrade.ts';
import type { ReadingRules, TrainJob } from '../job.ts';
import type { Trainable } from '../read/training-data.ts';
import { hasAutoTrials, listFinishedTrials, type SharedState } from './checkpointer.ts';
import type { Identity } from './identity.ts';

/** The changes to the reading of data, oldest first, by the keys that mark them in an identity. */
const readingChanges = [
  // Sample weights are taken out of the data when it is loaded.
  'weightsAtLoad',
  // Columns far from zero may have offsets.
  'offsets',
  // Columns with many categories may be used.
  'manyCategories',
  // Inner splits follow groups, times and weights.
  'innerSplits',
  // Lists of integers may be tags.
  'integerTags',
  // See `Schema.logicalTypes`.
  'logicalTypes',
  // Columns with more than 2²¹ values may be used.
  'unlimitedCounts',
  // Columns that float32 rounds have offsets from 16 times their range on.
  'roundedOffsets',
  // Skipped rows have no part in the schema.
  'skipRules',
  // A warm start adds columns and the words of single rows, and fits the scales that its model lacks.
  'addedColumns',
  // Spellings of yes and no are one class, and NA may be one.
  'labelTexts',
  // Another currency sign is unreadable, and --missing applies to unreadable cells.
  'unreadableCells',
  // Models that compare rows read Unix times as numbers.
  'unixTimes',
  // Without a header, derived features refer to their columns by position.
  'numberedParts',
  // Encodings are not guessed.
  'namedEncodings',
  // Stop words and vocabularies are normalized as texts are, and elided articles are dropped.
  'normalizedWords',
  // In a source with types, markers such as NA are categories.
  'markerCategories',
  // A warm start sorts new classes in.
  'sortedClasses',
] as const;

export type Change = (typeof trainingChanges | typeof readingChanges)[number];

type Marks = { readonly [Mark in Change]?: boolean };

/** The changes that came after the release of a state. */
export const listMissedChanges = (state: { readonly identity: object }): readonly Change[] => [
  ...trainingChanges.filter((change) => (state as Marks)[change] !== true),
  ...readingChanges.filter((change) => (state.identity as Marks)[change] !== true),
];

/** `now`, as it is compared with `before`. A training whose encoding was guessed needs --encoding to resume. */
export function omitNewEncoding(before: Identity, now: Identity): Identity {
  const readInput = ({ job }: Identity) => job['input'] as TrainJob['input'] | undefined;
  const { opening: { encoding, ...opening } = {}, ...input } = readInput(now) ?? {};
  const wasGuessed =
    listMissedChanges({ identity: before }).includes('namedEncodings') &&
    readInput(before)?.opening?.encoding === undefined;
  if (!wasGuessed || encoding === undefined) return now;
  const others = Object.keys(opening).length > 0 && { opening };
  return { ...now, job: { ...now.job, input: { ...input, ...others } } };
}

function upgradeReading(
  predates: (change: Change) => boolean,
  { options }: Pick<TrainJob, 'options'>,
): ReadingRules {
  const hasWeights = options['sample-weight'] !== undefined;
  return {
    ...(predates('weightsAtLoad') && hasWeights && { keepsWeightLayout: true }),
    ...(predates('offsets') && { needsOrigin: 'the checkpoint was created without offsets' }),
    ...(predates('gradualTrees') && { manyCategories: 'recurring' }),
    ...(predates('manyCategories') && { manyCategories: false }),
    ...(predates('innerSplits') && { ignoresValidationWeights: true }),
    ...(predates('addedColumns') && { keepsColumns: true }),
    ...(predates('integerTags') && { keepsPositions: true }),
    ...(predates('logicalTypes') && { legacyTypes: true }),
    ...(predates('validatedDefaults') && { splitsTagsIntoWords: true, hasRatingIds: false }),
    ...(predates('unlimitedCounts') && { distinctValuesMax: 2 ** 21 }),
    ...(predates('roundedOffsets') && { roundedRatio: Infinity }),
    ...(predates('labelTexts') && { keepsLabelTexts: true }),
    ...(predates('unreadableCells') && { ignoresSigns: true, imputesUnreadable: true }),
    ...(predates('unixTimes') && { keepsUnixTimes: false }),
    ...(predates('numberedParts') && { keepsUnnamedParts: true }),
    ...(predates('normalizedWords') && { keepsRawWords: true, inheritsNoOptions: true }),
    ...(predates('markerCategories') && { mergesMarkers: true }),
    ...(predates('sortedClasses') && { appendsClasses: true }),
    ...(predates('skipRules') && { examinesSkippedRows: true }),
  };
}

type Training = { readonly model: Trainable; readonly request: TrainRequest<Dataset> };

/** `missed`: see `listMissedChanges`; empty for a new training. */
export function upgradeCheckpoint(
  job: Pick<TrainJob, 'options' | 'search' | 'holdout'>,
  { missed, states }: { missed: readonly Change[]; states: readonly SharedState[] },
) {
  const predates = (change: Change) => missed.includes(change);
  const mark = (changes: readonly Change[]): Marks =>
    Object.fromEntries(changes.filter((change) => !predates(change)).map((each) => [each, true]));
  return {
    reading: upgradeReading(predates, job),
    /** For `auto`: the states are of its winner alone, and have that model's identity. */
    lacksAutoTrials: states.length > 0 && !hasAutoTrials(states),
    /** The trials that choose the saved model have all rows. */
    choosesOnAllRows:
      predates('reservedTests') && (job.search === undefined || job.holdout?.share === undefined),
    /** Trials and tests split the rows of an aggregated table as they are. */
    keepsCounts: predates('dividedCounts'),
    /** The header of a new state, with its marks. */
    addMarks: <Header extends { readonly identity: object }>(header: Header): Header => ({
      ...header,
      ...mark(trainingChanges),
      identity: { ...header.identity, ...mark(readingChanges) },
    }),
    /** The request that continues the training. All hosts must call this, before its first run. */
    async upgradeRequest(session: Session, training: Training, checkpointer: Checkpointer) {
      if (missed.length === 0) return training.request;
      const { upgradeRequest } = await import('../../models/upgrade/request.ts');
      const peek = (run: number) => checkpointer.peek?.(run);
      const old = { predates, peek, trials: listFinishedTrials(states) };
      return upgradeRequest({ ...session, checkpointer: undefined }, training, old);
    },
  };
}

export type CheckpointUpgrade = ReturnType<typeof upgradeCheckpoint>;
