// What the fits of all ensembles share: the rows with their metadata, the members that are fitted to all
// of them, and the members' models of each fold.
import { throwIfAborted } from '../../../base/abort.ts';
import { configError, SystemError, throwConfigError } from '../../../base/errors.ts';
import { listIndices, sumBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';
import { sortClassNames } from '../../../data/cells/class-order.ts';
import { createCellParser } from '../../../data/cells/parser.ts';
import { toNumber } from '../../../data/cells/values.ts';
import { rescaleWeights } from '../../../engine/dataset/rows/weight-scale.ts';
import { isDate } from '../../../base/built-ins.ts';
import type { Schema } from '../../../engine/dataset/schema.ts';
import { isEnsemble } from '../../../models/ensemble/stored.ts';
import { findLoadSpec } from '../estimators/estimator-class.ts';
import { estimatorInfos, setInAllParts, findNamedPositive } from '../estimators/estimator-info.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { findFitted, type Fitted } from '../fitted/fitted.ts';
import { mapSideBySide } from '../hosts/thread-budget.ts';
import { divideFolds, divideMembers } from '../selection/plan-lanes.ts';
import { isMissing, type ClassLabel } from '../inputs/labels.ts';
import { checkRowCount, type MetadataOptions } from '../inputs/row-values.ts';
import { countRows, readValues, type Data, type Target } from '../inputs/selection.ts';
import {
  createFolds,
  type FoldOptions,
  fitOnPart,
  selectPart,
  type FoldPart,
} from '../selection/folds.ts';
import { drawFolds } from '../selection/draw-folds.ts';
import type { SplitRules } from '../selection/split-rules.ts';
import { describeMember } from './member-models.ts';
import { listLabels, nameClasses } from './member-outputs.ts';
import { createClassFinder } from '../../../data/cells/answers.ts';
import { routeMetadata, type RowMetadata } from '../inputs/row-metadata.ts';
import { unwrapSearch } from '../fitted/library-model.ts';
import type { RowAttributes, Split } from '../../../models/splits/attributes.ts';

/** An estimator, or a fitted model, which is used as it is. */
export type Part = {
  readonly params?: object;
  clone?(changes?: never): unknown;
  readonly fit?: unknown;
};

export const isFrozen = (part: Part): boolean => typeof part.fit !== 'function';

/** The options of an ensemble that apply to all its members, and those of its folds. */
export type SharedParams = Pick<FitOptions, 'threads' | 'signal' | 'table'> &
  Pick<SplitRules, 'shuffle' | 'gap' | 'randomState'> & {
    readonly cv?: FoldOptions['cv'] | 'prefit';
    /** For the members that name no positive class. */
    readonly positive?: unknown;
  };

/** The classes of ensembles, whose instances take `table`. */
export const ensembleEstimators = new WeakSet<object>();

/** The estimator with the options that its ensemble gives to all members. */
export function configurePart(part: Part, { threads, table, positive }: SharedParams): Part {
  const { params = {} }: { readonly params?: FitOptions & { readonly estimator?: Part } } = part;
  const { positiveOption } = estimatorInfos.get(part) ?? {};
  const takesTable = findLoadSpec(part.constructor) ?? ensembleEstimators.has(part);
  const isOpen = positive !== undefined && findNamedPositive(part) === undefined;
  const changes = {
    ...setInAllParts(part, { threads }),
    ...(isOpen && positiveOption && { [positiveOption]: positive }),
    ...(table && takesTable && { table: { ...params.table, ...table } }),
    ...(table &&
      !takesTable &&
      params.estimator && { estimator: configurePart(params.estimator, { table }) }),
  };
  return Object.keys(changes).length > 0 ? (part.clone!(changes as never) as Part) : part;
}

/** Fits an estimator. Of a search, the result is its best model. */
export async function fitPart(part: Part, rows: FoldPart, signal?: AbortSignal): Promise<object> {
  throwIfAborted(signal);
  return unwrapSearch(isFrozen(part) ? part : await fitOnPart<object>(part, rows, signal));
}

/** A member with its model of all rows. `estimator` has the ensemble's options. */
export type TrainedMember = {
  readonly name: string;
  readonly estimator: Part;
  readonly model: object;
  readonly stored: Fitted;
};

/** The fit of an ensemble. `estimator`: the ensemble itself. */
export type EnsembleFit = {
  readonly estimator: { readonly params: object };
  readonly task: 'classification' | 'regression';
  readonly params: SharedParams;
  readonly X: Data;
  readonly y: Target;
  readonly call: MetadataOptions;
};

/** The classes of all members: their names, and the labels that the caller gave them. */
function listClasses(members: readonly TrainedMember[]) {
  const [classes, labels]: [string[], ClassLabel[]] = [[], []];
  // A model of a table has the names as its file spells them.
  const ordered = members.toSorted(
    (a, b) => Number(!a.stored.facts.schema?.label) - Number(!b.stored.facts.schema?.label),
  );
  for (const { model, stored } of ordered) {
    const known = new Set(classes);
    nameClasses(model, [...classes]).forEach((name, k) => {
      if (known.has(name)) return;
      classes.push(stored.facts.classes![k]!);
      labels.push(listLabels(model)[k]!);
    });
  }
  const sorted = sortClassNames(classes);
  return { classes: sorted, labels: sorted.map((name) => labels[classes.indexOf(name)]!) };
}

/** `classifies`: undefined if it is not known yet. @throws ERR_CONFIG for a part of the other task */
export function checkTask(
  name: string,
  classifies: boolean | undefined,
  task: EnsembleFit['task'],
) {
  if (classifies === (task === 'regression'))
    throwConfigError(`${name} must be a ${task === 'regression' ? 'regressor' : 'classifier'}`);
}

/** Fits each member to all rows. @throws ERR_CONFIG for a member of the other task, or one that cannot be stored */
export async function trainMembers(
  fit: EnsembleFit,
  parts: readonly (readonly [name: string, part: Part])[],
) {
  const { X, y, params, task } = fit;
  const own = estimatorInfos.get(fit.estimator)!.metadata;
  const routing = routeMetadata(X, own, { sources: [fit.call], dayFirst: params.table?.dayFirst });
  const rows = await runCooperatively(routing, params.signal);
  const fitted = parts.flatMap(([, part]) => (isFrozen(part) ? [] : [part]));
  const division = divideMembers(fitted, rows.features, params);
  const members = await mapSideBySide(
    parts.length,
    division,
    async (m, signal): Promise<TrainedMember> => {
      const [name, part] = parts[m]!;
      if (params.cv === 'prefit' && !isFrozen(part))
        throw configError(`with cv: 'prefit', ${name} must be a fitted model`, 'an estimator');
      checkTask(name, findLoadSpec(part.constructor)?.classifies, task);
      const estimator = isFrozen(part) ? part : configurePart(part, params);
      const model = await fitPart(estimator, { X: rows.features, y, metadata: rows.given }, signal);
      const stored = describeMember(model, name);
      checkTask(name, listLabels(model).length > 0, task);
      return { name, estimator, model, stored };
    },
  );
  return { ...fit, ...rows, ...listClasses(members), members };
}

export type Training = Awaited<ReturnType<typeof trainMembers>>;

/** Reads a numeric target as the members did: it may be a date, or have a unit. */
function createNumberReader(schema: Schema | undefined) {
  const form = schema?.label?.form;
  const column = { kind: form?.date ? 'date' : 'number', name: '', at: 0, to: 0 } as const;
  const parse = schema && form && createCellParser({ ...column, form }, schema);
  return (cell: unknown) => {
    if (isDate(cell)) return cell.getTime() / 86_400_000;
    return typeof cell === 'string' && parse ? parse(cell.trim()) : toNumber(cell);
  };
}

const areAllFrozen = (members: readonly TrainedMember[]) =>
  members.every((member) => isFrozen(member.estimator));

/**
 * Each row's number, or the index of its class, −1 for an unknown one. NaN for a row without a label or without weight.
 * @throws ERR_DATA for a class that fitted members cannot predict
 */
export function* readTargets({ X, y, classes, members, all }: Training) {
  const cells = yield* readValues(X, y, 'y');
  checkRowCount({ weights: all.sampleWeight }, cells.length);
  const findClass = createClassFinder(classes);
  const schema = members.find(({ stored }) => stored.facts.schema?.label)?.stored.facts.schema;
  const readNumber = createNumberReader(schema);
  const readClass = (cell: unknown) =>
    findClass(String(cell).normalize('NFC').trim()) ?? (isMissing(cell) ? NaN : -1);
  const targets = new Float64Array(cells.length);
  yield* forEachInSteps(cells.length, 2 * cellCost, (row) => {
    const cell = cells[row];
    if (cell === null || cell === undefined || all.sampleWeight?.[row] === 0) targets[row] = NaN;
    else targets[row] = classes.length > 0 ? readClass(cell) : readNumber(cell);
  });
  const row = classes.length > 0 && areAllFrozen(members) ? targets.indexOf(-1) : -1;
  if (row < 0) return targets;
  const rule = `the label of row ${row} must be a class of the fitted model`;
  throw new SystemError(
    'ERR_DATA',
    `${rule}, got "${String(cells[row])}"\nleave out its rows, or pass an estimator instead`,
  );
}

/** The weights of held-out rows. `isScaled`: on the scale of rows, for a prior or a penalty that the caller has not chosen. */
export async function createWeigher({ all: { sampleWeight: given } }: Training, isScaled: boolean) {
  const rescales = isScaled && given?.some((weight) => weight > 0);
  const { weights } = rescales
    ? await rescaleWeights(given!, (local) => Promise.resolve([local]))
    : { weights: given };
  return ({ rows, counts }: { rows: Int32Array; counts: readonly (number | undefined)[] }) =>
    weights &&
    new Float64Array(rows).map(
      (row, i) => weights[row]! * ((counts[i] ?? given![row]!) / given![row]!),
    );
}

/** The model of each member for a fold, the rows `X` that it has not been trained on, and their numbers. */
export type HeldOutFold = {
  readonly models: readonly object[];
  readonly X: Data;
  readonly metadata: RowMetadata;
  readonly rows: Int32Array;
  /** For an aggregated table: the cases of each row that are held out. */
  readonly counts?: Float64Array | undefined;
  /** The results of `predict` for each member. */
  readonly outputs?: readonly (ArrayLike<number>[] | undefined)[];
};

/** The outputs of the model of member `m` for each of the rows. */
export type PredictMember = (
  model: object,
  m: number,
  rows: Pick<HeldOutFold, 'X' | 'metadata'> & { readonly signal: AbortSignal | undefined },
) => Promise<ArrayLike<number>[]>;

/** The options that make `part` replay `model`. Those of an ensemble go to its members. */
function listReplayOptions(part: Part | undefined, model: object): [string, object][] {
  if (!part || isFrozen(part)) return [];
  if (!ensembleEstimators.has(part)) {
    const fitted = findLoadSpec(part.constructor) && findFitted(model);
    return fitted && !isEnsemble(fitted) ? [['settings', model]] : [];
  }
  const { estimator, estimators = [['estimator', estimator]] } = part.params as {
    readonly estimator?: Part;
    readonly estimators?: readonly (readonly [string, Part | 'drop' | undefined])[];
  };
  const models = Reflect.get(model, 'estimators') as readonly object[];
  return estimators
    .filter(([, member]) => member !== 'drop')
    .flatMap(([name, member], m) =>
      listReplayOptions(member as Part, models[m]!).map(([key, own]): [string, object] => [
        `${name}__${key}`,
        own,
      ]),
    );
}

/** A fold replays the settings of the member's model of all rows: it has the same column types, and repeats no trial. */
function replaySettings({ estimator, model }: TrainedMember, isStored: boolean): Part {
  // The members of a stored ensemble would keep the replay among their options.
  if (isStored && ensembleEstimators.has(estimator)) return estimator;
  const options = listReplayOptions(estimator, model);
  return options.length > 0
    ? (estimator.clone!(Object.fromEntries(options) as never) as Part)
    : estimator;
}

/** The first two classes among the rows, as far as they have any. */
export function findTwoClasses(targets: Float64Array, rows: Int32Array): Set<number> {
  const found = new Set<number>();
  for (let i = 0; i < rows.length && found.size < 2; i++)
    if (targets[rows[i]!]! >= 0) found.add(targets[rows[i]!]!);
  return found;
}

/** The folds of the rows that count, so that a skipped row moves no other. Folds that the caller gives are those of all rows. */
function* createCountedFolds(
  training: Training,
  targets: Float64Array,
  order: RowAttributes['order'],
) {
  const { estimator, features: X, y, given: metadata, params } = training;
  const { cv, shuffle, gap, randomState, signal } = params;
  const options = { cv, shuffle, gap, randomState, signal } as FoldOptions;
  if (typeof cv === 'object' || !targets.includes(NaN))
    return yield* createFolds(estimator, { X, y, metadata, order, isQuiet: true }, options);
  const kept = listIndices(targets.length).filter((row) => !Number.isNaN(targets[row]));
  const part = yield* selectPart({ X, y, metadata }, kept);
  const folds = yield* createFolds(estimator, { ...part, order, isQuiet: true }, options);
  const restore = (rows: Int32Array) => rows.map((row) => kept[row]!);
  const splits = folds.splits.map((split) => ({
    ...(split.counts && { counts: split.counts }),
    get train() {
      return restore(split.train);
    },
    holdout: restore(split.holdout),
  }));
  return { ...folds, splits };
}

/** A model predicts such rows wrongly, so what learns from them inverts it. @throws ERR_CONFIG if most held-out rows have a class that their fold lacks */
function checkClassesKnown(splits: readonly Split[], targets: Float64Array): void {
  const surplus = sumBy(splits, ({ train, holdout }) => {
    const known = new Set([NaN]);
    for (const row of train) known.add(targets[row]!);
    return holdout.reduce((sum, row) => sum + (known.has(targets[row]!) ? -1 : 1), 0);
  });
  if (surplus > 0)
    throwConfigError(
      'the folds of cv hold out classes that their training rows lack\nuse a number as cv, or StratifiedKFold',
    );
}

/**
 * Fits the members to each fold. A fold with one class to train on is skipped. If no other fold holds out the
 * classes that it lacks, the models of all rows stand in for it. `predict` runs on the threads of each fit, right after it.
 */
export async function* iterateFolds(
  training: Training,
  targets: Float64Array,
  { storesModels = false, predict }: { storesModels?: boolean; predict?: PredictMember } = {},
): AsyncGenerator<HeldOutFold> {
  const { members, features: X, all, params, classes } = training;
  const fullModels = members.map(({ model }) => model);
  if (areAllFrozen(members)) {
    yield { models: fullModels, X, metadata: all, rows: listIndices(countRows(X)) };
    return;
  }
  const folds = await drawFolds([training.estimator, X], params, (order) =>
    createCountedFolds(training, targets, order),
  );
  const isTrainable = folds.splits.map(
    ({ train }) => classes.length === 0 || findTwoClasses(targets, train).size > 1,
  );
  const heldOut = folds.splits.flatMap(({ holdout }, fold) =>
    isTrainable[fold] && classes.length > 0 ? [...findTwoClasses(targets, holdout)] : [],
  );
  const needsAllFolds = new Set(heldOut).size < 2;
  if (typeof params.cv === 'object' && classes.length > 2) checkClassesKnown(folds.splits, targets);
  const isPrivate = members.every((one) => estimatorInfos.get(one.estimator)?.prefixes[0] === '');
  // The folds may differ in their rarer class.
  const [positive] = Object.values(folds.settings);
  const parts = members.map((one) =>
    configurePart(replaySettings(one, storesModels), { positive }),
  );
  const fitted = parts.filter((part) => !isFrozen(part));
  const fitFold = async (fold: number, own: AbortSignal | undefined): Promise<HeldOutFold> => {
    const { holdout, counts } = folds.splits[fold]!;
    const { train, test } = await runCooperatively(folds.select(fold, isPrivate), own);
    const division = divideMembers(fitted, X, { ...params, signal: own });
    const results = await mapSideBySide(parts.length, division, async (m, share) => {
      const model = isTrainable[fold]
        ? await folds.runOn(fold, 'train', () => fitPart(parts[m]!, train, share))
        : fullModels[m]!;
      const rows = { X: test.X, metadata: test.metadata, signal: share };
      return {
        model,
        outputs: predict && (await folds.runOn(fold, 'holdout', () => predict(model, m, rows))),
      };
    });
    const [models, outputs] = [results.map((one) => one.model), results.map((one) => one.outputs)];
    return { models, outputs, ...test, rows: holdout, counts: counts?.holdout };
  };
  const used = [...folds.splits.keys()].filter((fold) => isTrainable[fold] || needsAllFolds);
  const division = divideFolds(fitted, X, used.length, params);
  // The models of a batch stay in memory until it is complete.
  while (used.length > 0) {
    const batch = used.splice(0, division.lanes === 1 ? 1 : 4 * division.lanes);
    yield* await mapSideBySide(batch.length, division, (i, own) => fitFold(batch[i]!, own));
  }
}
