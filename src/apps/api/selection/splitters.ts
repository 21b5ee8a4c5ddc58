// scikit-learn's splitter classes, as front ends of src/models/splits.
import { runToCompletion, mapInSteps, cellCost, type Steps } from '../../../base/steps.ts';
import { configError } from '../../../base/errors.ts';
import { copyIndices, listIndices, upTo } from '../../../base/lists.ts';
import { isList } from '../../../data/cells/values.ts';
import type { RowAttributes, Split } from '../../../models/splits/attributes.ts';
import { resolveTestShare } from './split-rules.ts';
import { mix } from '../../../base/mix.ts';
import {
  createCrossValidationSplits,
  createHoldoutSplit,
} from '../../../models/splits/splitter.ts';
import { checkGap } from '../../../models/splits/times.ts';
import { checkCount } from '../fitted/explain-request.ts';
import {
  checkExtraArguments,
  requireOptionsObject,
  rejectUnknownOptions,
  type KeyTree,
} from '../options/resolve-options.ts';
import type { DependenceOptions } from '../inputs/row-values.ts';
import { countRows, readRowValues, readValues, type Data } from '../inputs/selection.ts';
import { createPrng } from '../../../base/prng.ts';
import {
  requireGroupSplitter,
  splitterSteps,
  ungroupedSplitters,
  type SplitterSteps,
} from './split-lists.ts';
import { warn } from '../calls/warnings.ts';

/** Options of `KFold` and its stratified and grouped variants. */
export type KFoldOptions = {
  /** Number of folds. Default: 5. */
  readonly nSplits?: number;
  /** Shuffles the rows first. Groups are always assigned by size and seed. Default: false. */
  readonly shuffle?: boolean;
  /** Random seed. Default: 1. */
  readonly randomState?: number | null;
};

/** Options of `TimeSeriesSplit`. */
export type TimeSeriesSplitOptions = {
  /** Number of folds. Default: 5. */
  readonly nSplits?: number;
  /** Number of rows in each test set. Default: rows / (nSplits + 1), rounded down. */
  readonly testSize?: number | null;
  /** Maximum number of training rows; the latest are kept. Default: no limit. */
  readonly maxTrainSize?: number | null;
  /** Number of rows before each test set that are not trained on. Default: 0. */
  readonly gap?: number;
};

type Labels = string | ArrayLike<unknown> | null | undefined;
type Groups = DependenceOptions['groups'];

/** The row indices of a fold; as a pair, or by name. */
export type Fold = [train: number[], test: number[]] & {
  readonly train: number[];
  readonly test: number[];
};

/** Divides rows into folds. Pass it as `cv`, or loop over `split`. */
export interface Splitter {
  /** Number of folds. */
  readonly nSplits: number;
  /** Returns `nSplits`. */
  getNSplits(): number;
  /** The row indices of each fold, ascending. `y` and `groups` are lists, or names of columns. */
  split(X: object, y?: Labels, groups?: Groups | { readonly groups: Groups }): Fold[];
}

type SplitterClass<Options> = new (options?: Options | number) => Splitter;
type SplitInput = {
  readonly X: Data;
  readonly y: Labels;
  readonly groups: Int32Array | undefined;
  readonly folds: number;
} & Pick<RowAttributes, 'order'>;

type SplitterSpec = {
  readonly name: string;
  readonly keys: KeyTree;
  readonly isGrouped?: boolean;
  /** The least `nSplits`, and its default. */
  readonly folds?: Readonly<Record<'min' | 'usual', number>>;
};

function toFold({ train, holdout }: Split): Fold {
  const pair = [copyIndices(train), copyIndices(holdout)];
  const names = { train: { value: pair[0] }, test: { value: pair[1] } };
  return Object.defineProperties(pair, names) as Fold;
}

/** The third argument of `split`: the groups, or an object with them. @throws ERR_CONFIG */
function readGroupsArgument(name: string, third: unknown): DependenceOptions {
  if (typeof third === 'string' || isList(third)) return { groups: third } as DependenceOptions;
  rejectUnknownOptions(`${name}.split`, third, { groups: true });
  return { ...(third as DependenceOptions) };
}

function defineSplitter<Options extends { readonly nSplits?: number }>(
  { name, keys, isGrouped = false, folds = { min: 2, usual: 5 } }: SplitterSpec,
  createSplits: (input: SplitInput, options: Options) => Steps<readonly Split[]>,
): SplitterClass<Options> {
  class NamedSplitter implements Splitter {
    readonly nSplits: number;
    readonly params: Options;

    constructor(options?: Options | number, more?: Options) {
      for (const own of [typeof options === 'number' ? undefined : options, more])
        requireOptionsObject(name, own, { nSplits: true, ...keys });
      this.params = {
        ...(typeof options === 'object' ? options : { nSplits: options }),
        ...more,
      } as Options;
      rejectUnknownOptions(name, this.params, { nSplits: true, ...keys });
      this.nSplits = this.params.nSplits ?? folds.usual;
      if (!Number.isInteger(this.nSplits) || this.nSplits < folds.min)
        throw configError(
          `nSplits of ${name} must be an integer of at least ${folds.min}`,
          this.nSplits,
        );
      if (new.target !== NamedSplitter) return;
      splitterSteps.set(this, (X, y, groups, order) => this.#split([X, y, groups], order));
      if (!isGrouped) ungroupedSplitters.add(this);
    }

    getNSplits(): number {
      return this.nSplits;
    }

    split(...data: Parameters<Splitter['split']>): Fold[] {
      if (readGroupsArgument(name, data[2]).groups) requireGroupSplitter(this);
      return Array.from(runToCompletion(this.#split(data)), toFold);
    }

    *#split(
      [rows, y, third]: Parameters<Splitter['split']>,
      order?: SplitInput['order'],
    ): Steps<readonly Split[]> {
      const X = rows as Data;
      if (typeof X !== 'object' || X === null || !(countRows(X) >= 0))
        throw configError(
          `${name}.split needs a list of rows, a matrix or a table from readTable`,
          X,
        );
      const { groups } = yield* readRowValues(X, readGroupsArgument(name, third));
      if (isGrouped && !groups)
        throw configError(
          `${name} needs groups, as in split(X, y, groups) or { cv, groups }`,
          'none',
        );
      // These groups came with the rows, as from an outer cross-validation.
      if (groups && !isGrouped)
        warn(`${name} ignores groups: use GroupKFold to keep them intact`, 'UNUSED_OPTION');
      const input = { X, y, groups: isGrouped ? groups : undefined, folds: this.nSplits, order };
      return yield* createSplits(input, this.params);
    }
  }
  return Object.defineProperty(NamedSplitter, 'name', { value: name });
}

/** Names the classes so that they sort in order of appearance, which gives scikit-learn's unshuffled folds. */
function* readClasses(name: string, { X, y }: SplitInput): Steps<string[]> {
  if (!y) throw configError(`${name} needs the labels, as in split(X, y)`, 'none');
  const [codes, byLabel] = [new Map<string, string>(), new Map<unknown, string>()];
  const labels = yield* readValues(X, y, 'y');
  const addLabel = (label: unknown) => {
    const code = codes.get(String(label)) ?? String(codes.size).padStart(10, '0');
    codes.set(String(label), code);
    byLabel.set(label, code);
    return code;
  };
  const classes = yield* mapInSteps(
    labels.length,
    cellCost,
    (row) => byLabel.get(labels[row]) ?? addLabel(labels[row]),
  );
  if (codes.size <= classes.length / 2) return classes;
  throw configError(
    `${name} needs class labels (for regression, use KFold or GroupKFold)`,
    `${codes.size} distinct values in ${classes.length} rows`,
  );
}

const defineKFold = (name: string, { isStratified = false, isGrouped = false } = {}) =>
  defineSplitter<KFoldOptions>(
    { name, isGrouped, keys: { shuffle: 'boolean', randomState: 'number' } },
    function* (input, { shuffle = false, randomState }) {
      const rows = countRows(input.X);
      const labels = isStratified ? yield* readClasses(name, input) : undefined;
      return yield* createCrossValidationSplits(
        { rows, groups: input.groups, labels, order: input.order },
        { folds: input.folds, shuffle, randomState: randomState ?? 1 },
      );
    },
  );

/**
 * K-fold splits: consecutive rows, unless `shuffle` is set. Use it as `cv` when the rows are independent.
 *
 * Main options: `nSplits`, `shuffle`, `randomState`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const folds = new KFold({ nSplits: 3, shuffle: true }).split(X);
 */
export const KFold: SplitterClass<KFoldOptions> = defineKFold('KFold');

/**
 * K-fold splits that keep the class proportions. Use it as `cv` for classification, above all with a rare class.
 *
 * Main options: `nSplits`, `shuffle`, `randomState`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example await crossValScore(new LogisticRegression(), X, y, { cv: new StratifiedKFold({ shuffle: true }) });
 */
export const StratifiedKFold: SplitterClass<KFoldOptions> = defineKFold('StratifiedKFold', {
  isStratified: true,
});

/**
 * K-fold splits that keep the rows of a group in one fold. Use it as `cv` when rows share a source, such as a patient,
 * and the model must work for new ones.
 *
 * Main options: `nSplits`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example await crossValScore(new Ridge(), customers, 'months', { cv: new GroupKFold({ nSplits: 3 }), groups: 'plan' });
 */
export const GroupKFold: SplitterClass<KFoldOptions> = defineKFold('GroupKFold', {
  isGrouped: true,
});

/**
 * Like `GroupKFold`, and keeps the class proportions as far as the groups allow. Use it as `cv` for classification with
 * groups.
 *
 * Main options: `nSplits`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const folds = new StratifiedGroupKFold({ nSplits: 3 }).split(customers, 'churned', 'plan');
 */
export const StratifiedGroupKFold: SplitterClass<KFoldOptions> = defineKFold(
  'StratifiedGroupKFold',
  { isStratified: true, isGrouped: true },
);

/**
 * Splits rows that are in time order: each fold trains on the rows before its test set. Use it as `cv` when the model
 * will predict the future.
 *
 * Main options: `nSplits`, `testSize`, `gap`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example await crossValScore(new Ridge(), X, y, { cv: new TimeSeriesSplit({ nSplits: 4, gap: 7 }) });
 */
export const TimeSeriesSplit: SplitterClass<TimeSeriesSplitOptions> =
  defineSplitter<TimeSeriesSplitOptions>(
    { name: 'TimeSeriesSplit', keys: { testSize: true, maxTrainSize: true, gap: true } },
    function* ({ X, folds }, { testSize, maxTrainSize, gap = 0 }) {
      const rows = countRows(X);
      const size = testSize ?? Math.max(1, Math.floor(rows / (folds + 1)));
      checkCount('testSize', size);
      checkCount('maxTrainSize', maxTrainSize ?? 1);
      if (rows <= folds * size)
        throw configError(
          `TimeSeriesSplit needs more than nSplits × testSize = ${folds * size} rows`,
          rows,
        );
      const indices = listIndices(rows);
      return yield* mapInSteps(folds, rows, (part) => {
        const past = rows - (folds - part) * size;
        checkGap(gap, past);
        const train = indices.subarray(
          Math.max(0, past - gap - (maxTrainSize ?? rows)),
          past - gap,
        );
        return { train, holdout: indices.subarray(past, past + size) };
      });
    },
  );

/** Options of `ShuffleSplit` and `StratifiedShuffleSplit`. */
export type ShuffleSplitOptions = {
  /** Number of splits. Default: 10. */
  readonly nSplits?: number;
  /** Size of each test set: a fraction, or a number of rows from 2. Default: 0.1, or what `trainSize` leaves. */
  readonly testSize?: number | null;
  /** The same for each training set. Default: all other rows. */
  readonly trainSize?: number | null;
  /** Random seed. Default: 1. */
  readonly randomState?: number | null;
};

const defineShuffleSplit = (name: string, { isStratified = false } = {}) =>
  defineSplitter<ShuffleSplitOptions>(
    {
      name,
      keys: { testSize: 'number', trainSize: 'number', randomState: 'number' },
      folds: { min: 1, usual: 10 },
    },
    function* (input, { testSize, trainSize, randomState }) {
      const rows = countRows(input.X);
      const labels = isStratified ? yield* readClasses(name, input) : undefined;
      const [
        trainShare,
        share = trainShare ? resolveTestShare({ trainSize: trainShare }, rows) : 0.1,
      ] = [trainSize, testSize].map((size) =>
        typeof size === 'number' ? resolveTestShare({ testSize: size }, rows) : undefined,
      );
      const kept = Math.round((1e9 * (trainShare ?? 1 - share)) / (1 - share)) / 1e9;
      if (kept > 1)
        throw configError('testSize and trainSize must not exceed all rows', [testSize, trainSize]);
      function* drawSplit(randomState: number): Steps<Split> {
        const { train, holdout } = yield* createHoldoutSplit(
          { rows, labels, order: input.order },
          { share, randomState },
        );
        if (kept === 1) return { train, holdout };
        const rest = {
          rows: train.length,
          labels: labels && (yield* mapInSteps(train.length, 4, (i) => labels[train[i]!]!)),
        };
        const sample = (yield* createHoldoutSplit(rest, { share: kept, randomState })).holdout;
        return { train: sample.map((i) => train[i]!), holdout };
      }
      const splits: Split[] = [];
      for (const split of upTo(input.folds))
        splits.push(yield* drawSplit(mix(randomState ?? 1, split)));
      return splits;
    },
  );

/**
 * Independent random splits, whose test sets may overlap. Use it as `cv` to choose the number of splits and their size
 * separately.
 *
 * Main options: `nSplits`, `testSize`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example await crossValScore(new Ridge(), X, y, { cv: new ShuffleSplit({ nSplits: 3, testSize: 0.25 }) });
 */
export const ShuffleSplit: SplitterClass<ShuffleSplitOptions> = defineShuffleSplit('ShuffleSplit');

/**
 * Like `ShuffleSplit`, and keeps the class proportions. Use it as `cv` for classification.
 *
 * Main options: `nSplits`, `testSize`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const splits = new StratifiedShuffleSplit({ nSplits: 3 }).split(customers, 'churned');
 */
export const StratifiedShuffleSplit: SplitterClass<ShuffleSplitOptions> = defineShuffleSplit(
  'StratifiedShuffleSplit',
  { isStratified: true },
);

const listSplits = (splitter: Splitter, ...data: Parameters<SplitterSteps>) =>
  splitterSteps.get(splitter)!(...data);

const createRowFolds = (X: object) => new KFold(Math.max(2, countRows(X as Data)));

/**
 * A fold for each row, which is its only test row. Use it as `cv` on very few rows: it fits one model for each. R² and
 * AUC are undefined on one row, so choose another `scoring`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const folds = new LeaveOneOut().split(X);
 */
export class LeaveOneOut {
  constructor();
  constructor(...extra: unknown[]) {
    checkExtraArguments('LeaveOneOut', extra);
    if (new.target === LeaveOneOut)
      splitterSteps.set(this, (X) => listSplits(createRowFolds(X), X, undefined, undefined));
  }

  /** The number of rows. */
  getNSplits(X: object): number {
    return countRows(X as Data);
  }

  /** The row indices of each fold, ascending. */
  split(X: object): [train: number[], test: number[]][];
  split(X: object, _y?: unknown, groups?: unknown): [train: number[], test: number[]][] {
    readGroupsArgument('LeaveOneOut', groups);
    return createRowFolds(X).split(X);
  }
}

/** Options of `RepeatedKFold` and `RepeatedStratifiedKFold`. */
export type RepeatedKFoldOptions = Omit<KFoldOptions, 'shuffle'> & {
  /** Number of repetitions. Default: 10. */
  readonly nRepeats?: number;
};

function defineRepeated(
  Base: SplitterClass<KFoldOptions>,
): new (options?: RepeatedKFoldOptions) => Splitter {
  const name = `Repeated${Base.name}`;
  class Repeated implements Splitter {
    readonly nSplits: number;
    readonly params: RepeatedKFoldOptions;
    readonly #repeats: readonly Splitter[];

    constructor(options: RepeatedKFoldOptions = {}) {
      if (typeof options !== 'object')
        throw configError(`${name} takes options, as in { nSplits: 5, nRepeats: 3 }`, options);
      rejectUnknownOptions(name, options, { nSplits: true, nRepeats: true, randomState: 'number' });
      const { nSplits = 5, nRepeats = 10, randomState } = (this.params = { ...options });
      checkCount('nRepeats', nRepeats);
      const prng = createPrng(randomState ?? 1);
      this.#repeats = upTo(nRepeats).map(
        () => new Base({ nSplits, shuffle: true, randomState: prng.uint32() >>> 1 }),
      );
      this.nSplits = nSplits * nRepeats;
      if (new.target === Repeated) splitterSteps.set(this, (...data) => this.#split(...data));
    }

    *#split(...data: Parameters<SplitterSteps>): Steps<readonly Split[]> {
      const repeats: (readonly Split[])[] = [];
      for (const splitter of this.#repeats) repeats.push(yield* listSplits(splitter, ...data));
      return repeats.flat();
    }

    getNSplits(): number {
      return this.nSplits;
    }

    split(...data: Parameters<Splitter['split']>): Fold[] {
      return this.#repeats.flatMap((splitter) => splitter.split(...data));
    }
  }
  return Object.defineProperty(Repeated, 'name', { value: name });
}

/**
 * Repeats `KFold`, with another shuffle each time. Use it as `cv` for a steadier estimate on a small table.
 *
 * Main options: `nSplits`, `nRepeats`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const folds = new RepeatedKFold({ nSplits: 3, nRepeats: 2 }).split(X);
 */
export const RepeatedKFold = defineRepeated(KFold);

/**
 * Repeats `StratifiedKFold`, with another shuffle each time. Use it as `cv` for a steadier estimate of a classifier on a
 * small table.
 *
 * Main options: `nSplits`, `nRepeats`.
 *
 * Manual: Evaluation and cross-validation, in `perpetuum/docs/guide/evaluation-and-cross-validation.md`.
 * @example const folds = new RepeatedStratifiedKFold({ nSplits: 3, nRepeats: 2 }).split(customers, 'churned');
 */
export const RepeatedStratifiedKFold = defineRepeated(StratifiedKFold);
