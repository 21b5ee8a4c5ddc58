// Loads rows of numbers and their labels into a host. Small inputs are copied at once, large ones in time slices.
import { createWaiter, runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples, Target } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../../models/core/model.ts';
import type { InputData, InputOptions, LoadedInput } from './input-types.ts';
import type { Labels } from './labels.ts';
import { copyLabels, copyMatrixToArena, type MatrixPlan } from './matrix-copy.ts';
import {
  completeClasses,
  findLabelledRows,
  labelCost,
  scanLabels,
  selectTargets,
} from './matrix-labels.ts';
import { createGather } from '#node/apps/api/inputs/matrix-gather';
import { shareMatrixOnes } from './matrix-ones.ts';
import { chooseOffsets } from './matrix-offsets.ts';
import { addRemainders } from './matrix-remainders.ts';
import { keepsRemainders } from '../../../engine/dataset/rows/remainders.ts';
import {
  checkColumns,
  checkShape,
  fillWithMissing,
  findStoredValues,
  countMatrixRows,
  countStoredNumbers,
  isSparse,
  type Numbers,
  type SparseMatrix,
} from './matrix.ts';
import { getRounders } from '../../../data/cells/thresholds.ts';
import { needsFilledRows } from '../../../engine/dataset/rows/absent.ts';
import type { EnsembleFacts } from '../../../models/ensemble/stored.ts';
import { watchArrays } from './caller-arrays.ts';
import { checkRowCount } from './row-values.ts';

export type MatrixInput = {
  readonly X: Numbers;
  /** The labels of each target by its name, which is `y` for a single one. Empty without labels. */
  readonly lists: readonly (readonly [name: string, labels: Labels])[];
  readonly isMultiTarget: boolean;
  readonly weights?: Float64Array | undefined;
  /** See `stageMatrix`. */
  readonly reserved?: number;
};

/** @throws ERR_CONFIG for an ensemble whose members disagree on what an absent entry is */
function fillAbsent(X: SparseMatrix, options: InputOptions): Numbers {
  const { like } = options;
  if (like === undefined || !needsFilledRows(options)) return X;
  const { members = [] } = like as Partial<EnsembleFacts>;
  const readers = members.filter(({ inputs }) => inputs === undefined);
  const meanings = new Set(readers.map(({ facts }) => facts.schema?.absentIsMissing));
  if (meanings.size > 1)
    throwConfigError(
      'an entry that a sparse row lacks is missing for the members from XGBoost, and 0 for the others: pass dense rows',
    );
  return like.schema?.absentIsMissing ? fillWithMissing(X) : X;
}

/** Checks the shapes of a call's arguments. @throws ERR_CONFIG */
export function prepareMatrix(
  { X: given, y, targets, values = {} }: InputData,
  options: InputOptions,
): MatrixInput {
  const { labels, like, extend } = options;
  let X = given as Numbers;
  if (Array.isArray(X) && X.length === 0) throw configError('the data must have rows', 'no rows');
  // The sparse rows of a warm start may lack columns. They may also add some, unless the model's columns have names.
  const isBatch = like !== undefined && extend === true && isSparse(X);
  if (isBatch && isSparse(X)) X = { ...X, columns: Math.max(X.columns, like.columns) };
  if (like !== undefined && !(isBatch && like.schema === undefined)) checkColumns(X, like.columns);
  if (typeof y === 'string' && labels !== 'none') {
    throw configError('a numeric matrix needs its labels in y', `"${y}"`);
  }
  const named = (targets ?? (y && { y }) ?? {}) as Readonly<Record<string, Labels>>;
  const lists = labels === 'none' ? [] : Object.entries(named);
  const rows = countMatrixRows(X);
  for (const [name, { length }] of lists) {
    const noun = targets === undefined ? 'labels' : 'values';
    if (length !== rows) throw configError(`${name} must have ${rows} ${noun}`, length);
  }
  checkRowCount(values, rows);
  checkShape(X);
  return {
    X: isSparse(X) ? fillAbsent(X, options) : X,
    lists,
    weights: values.weights,
    isMultiTarget: targets !== undefined && lists.length > 0,
  };
}

/** True if an input can be copied without a noticeable pause. */
export const isSmall = ({ X, lists }: MatrixInput): boolean =>
  countStoredNumbers(X) + countMatrixRows(X) * labelCost * (1 + lists.length) <=
  limits.capturedNumbers;

/** For an input that was not captured: a check that the caller has not changed it since. */
export const watchInput = ({ X, lists }: MatrixInput): (() => void) =>
  watchArrays([findStoredValues(X), ...lists.map(([, list]) => list)]);

/** Reads the labels, and chooses the rows and column offsets. */
function* planMatrix(input: MatrixInput, options: InputOptions) {
  const { X, lists, isMultiTarget, reserved } = input;
  const kind = options.labels === 'number' ? 'number' : 'class';
  const scanned = [];
  const { keepsLabelTexts } = options;
  const known =
    (isMultiTarget ? undefined : options.like?.classes) ?? (keepsLabelTexts ? [] : undefined);
  for (const [, list] of lists) scanned.push(yield* scanLabels(list, kind, known));
  const { kept, warnings: dropped = [] } =
    lists.length > 0 ? yield* findLabelledRows(scanned, countMatrixRows(X)) : {};
  const selected = [];
  for (const list of scanned)
    selected.push(yield* selectTargets(list, kept, isMultiTarget ? { keepsLabelTexts } : options));
  const all = completeClasses(selected);
  const { offsets, warnings } = yield* chooseOffsets(X, { kept, weights: input.weights }, options);
  const read = { warnings: [...dropped, ...warnings] };
  const single = isMultiTarget ? undefined : all[0];
  const { classes = options.like?.classes ?? [], unknownClasses } = single ?? {};
  const rows = kept?.length ?? countMatrixRows(X);
  const isNumber = kind === 'number' && !isMultiTarget;
  const targets =
    single?.targets ?? (isNumber ? new Float64Array(rows) : new Int32Array(rows).fill(-1));
  const names = isNumber ? [] : classes.map(String);
  const schema = options.like?.schema;
  const plan: MatrixPlan = {
    kept,
    offsets,
    reserved,
    allowsNaN: options.coded === true,
    rounders: getRounders(schema),
    sharesOnes: options.sharesOnes,
    targets,
    classes: names,
  };
  const remainders = {
    hasRemainders: keepsRemainders(options),
    isTraining: !options.like?.hasRemainders,
  };
  const absent = schema?.absentIsMissing && { absentIsMissing: true as const };
  return { plan, read, kind, all, single, classes, unknownClasses, absent, ...remainders } as const;
}

type Planned = ReturnType<typeof planMatrix> extends Steps<infer T> ? T : never;

/** Copies the rows, unless they are `spilled` already, and the labels of several targets. */
function* copyLabelledMatrix(
  host: Session['host'],
  { X, lists, isMultiTarget }: MatrixInput,
  planned: Planned & { readonly spilled?: Samples | undefined },
): Steps<LoadedInput> {
  const { plan, read, kind, all, single, classes, unknownClasses, spilled } = planned;
  const { kept } = plan;
  const copy =
    spilled ?? (yield* shareMatrixOnes(host, yield* copyMatrixToArena(host, X, plan), plan));
  const data = planned.hasRemainders
    ? yield* addRemainders(host.arena, copy, { ...plan, X, isTraining: planned.isTraining })
    : copy;
  if (!isMultiTarget) {
    const labelling =
      single === undefined ? { unlabelled: true as const } : unknownClasses && { unknownClasses };
    return {
      data: { ...data, ...labelling, ...planned.absent },
      read,
      classes,
      labelledRows: kept,
    };
  }
  const copies: Target[] = [];
  for (const [at, target] of all.entries()) {
    const { target: place, ...exact } = yield* copyLabels(host.arena, target.targets);
    copies.push({
      name: lists[at]![0],
      at,
      labels: kind,
      classes: target.classes.map(String),
      place,
      ...exact,
    });
  }
  const labelsByTarget = new Map(all.map((target, at) => [lists[at]![0], target.classes]));
  return {
    data: { ...data, labels: 'none', targets: copies },
    read,
    classes,
    labelsByTarget,
    labelledRows: kept,
  };
}

/**
 * Copies an input into the session's host; synchronously if it is small and has no spill policy.
 * @throws ERR_CONFIG, ERR_LIMIT, ERR_ABORTED
 */
export async function loadMatrix(
  session: Session,
  input: MatrixInput,
  options: InputOptions,
): Promise<LoadedInput> {
  const { host, signal } = session;
  const planning = planMatrix(input, options);
  if (isSmall(input) && options.createSpillPolicy === undefined) {
    return runToCompletion(copyLabelledMatrix(host, input, runToCompletion(planning)));
  }
  const planned = await runCooperatively(planning, signal);
  const policy = await options.createSpillPolicy?.(session);
  let spilled: Samples | undefined;
  if (policy !== undefined && 4 * countStoredNumbers(input.X) >= policy.minBytes) {
    const { spillMatrix } = await import('#node-lazy/apps/api/inputs/matrix-spill');
    spilled = await spillMatrix(session, input.X, { ...planned.plan, policy });
  }
  const waiter = createWaiter();
  const plan = { ...planned.plan, gather: createGather(host, waiter) };
  // After a spill only labels are left to copy, and an abort would leak the file.
  return waiter.run(
    copyLabelledMatrix(host, input, { ...planned, plan, spilled }),
    spilled ? undefined : signal,
  );
}
