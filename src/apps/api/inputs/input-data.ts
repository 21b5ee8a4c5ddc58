// Copies the data of a call into the memory of a host.
//
//   a table, in any form ─▶ typed batches, begun at once ─┐ table-input.ts
//   rows of numbers ──────────────────────────────────────┤ matrix-input.ts
//                                              job start  └─▶ Samples in the arena
import type { ExitStack } from '../../../base/exit-stack.ts';
import { limits } from '../../../base/limits.ts';
import { countEarlyWorkers } from '../../../base/threads.ts';
import { importSpillRules } from '../../../jobs/read/input.ts';
import type { Session } from '../../../models/core/model.ts';
import { takeSession } from '../estimators/estimator.ts';
import type { InputData, InputOptions, LoadedInput, Reload } from './input-types.ts';
import { isSmall, loadMatrix, prepareMatrix, watchInput } from './matrix-input.ts';
import { stageMatrix } from './matrix-copy.ts';
import {
  copyMatrix,
  countMatrixRows,
  countStoredNumbers,
  type FlatMatrix,
  type SparseMatrix,
  type Numbers,
} from './matrix.ts';
import { isMatrix } from './rows.ts';
import { checkRowLimit, collectInput, hasDisk, loadCollected, type Call } from './table-input.ts';
import { finishMatrix } from './apply-row-values.ts';
import { canCaptureInHost, captureInput } from './capture-input.ts';
import { emitWarning } from '../options/emit-warning.ts';
import { checkSignal } from '../options/abort-options.ts';
import { isInEvaluation } from './evaluation.ts';
import { isPromise } from '../../../base/built-ins.ts';

export type { InputData, InputOptions, LoadedInput, Reload };

/** The data of a call, in the host of its job. */
export type OpenInput = {
  readonly session: Session;
  readonly loaded: LoadedInput;
  readonly reload?: Reload | undefined;
};

/** The DataTables of LibSVM files, each with the function that turns it into a sparse matrix. */
export const sparseTables = new WeakMap<
  object,
  (input: InputData, options: InputOptions) => InputData
>();

/** Loads data into the memory of a running job's host. @throws ERR_CONFIG, ERR_DATA */
export async function loadInput(
  session: Session,
  input: InputData,
  { createSpillPolicy: _policy, ...inputOptions }: InputOptions,
): Promise<LoadedInput> {
  input = sparseTables.get(input.X)?.(input, inputOptions) ?? input;
  if (isMatrix(input.X)) {
    const loaded = await loadMatrix(session, prepareMatrix(input, inputOptions), inputOptions);
    return finishMatrix(session, loaded, {
      ...inputOptions,
      values: input.values,
      base: input.base,
    });
  }
  const call = { job: 'predict', options: { signal: session.signal } } as const;
  const table = await collectInput(call, input, inputOptions);
  return loadCollected(session, table, inputOptions).finally(() => table.close());
}

function deferSpillRemoval(exits: ExitStack, { warn }: Session, { data }: LoadedInput): void {
  if (data.spill) exits.defer(async () => (await importSpillRules()).removeSpill(data, warn));
}

/** A matrix of up to this share of the memory is captured in the host. A larger one is likely to spill. */
const stagedShare = 0.75;

async function openMatrix(
  exits: ExitStack,
  { job, options }: Call,
  input: InputData,
  inputOptions: InputOptions,
): Promise<OpenInput> {
  const X = input.X as Numbers;
  const capacity = Math.min(options.memory ?? Infinity, limits.memoryBytes);
  const mayStage =
    canCaptureInHost(X, options) && 4 * countStoredNumbers(X) <= stagedShare * capacity;
  let matrix = prepareMatrix(
    mayStage ? { ...captureInput({ ...input, X: [] }), X } : captureInput(input, options),
    inputOptions,
  );
  if (job === 'fit') checkRowLimit(countMatrixRows(matrix.X));
  const { createSpillPolicy: _policy, ...inMemory } = inputOptions;
  const maySpill = hasDisk() && (options.memory !== undefined || !isSmall(matrix));
  const checkUnchanged = options.copy === false ? watchInput(matrix) : undefined;
  let session = takeSession(exits, job, options);
  if (isPromise(session)) {
    try {
      if (mayStage) matrix = { ...matrix, X: copyMatrix(matrix.X) };
    } finally {
      // Even without memory for the copy, the job gets its host, and must give it back.
      session = await session;
    }
  } else if (mayStage) {
    // The threads start while the matrix is copied.
    const early = job === 'fit' ? countEarlyWorkers(countStoredNumbers(X)) : 0;
    if (early > limits.earlyWorkers) session.host.wake(early);
    matrix = {
      ...matrix,
      ...stageMatrix(session.host.arena, matrix.X as FlatMatrix | SparseMatrix),
    };
  }
  const loaded = await loadMatrix(session, matrix, maySpill ? inputOptions : inMemory);
  deferSpillRemoval(exits, session, loaded);
  checkUnchanged?.();
  const { values, base } = input;
  return {
    session,
    loaded: await finishMatrix(session, loaded, { ...inputOptions, values, base }),
  };
}

/** The cells of a list of rows, judged by its first one. A text has an entry for each word. 0 for another kind of table. */
function estimateTableEntries(X: object): number {
  const [first] = Array.isArray(X) ? (X as unknown[]) : [];
  if (typeof first === 'string') return ((X as unknown[]).length * first.length) / 8;
  return typeof first === 'object' && first
    ? (X as unknown[]).length * Object.keys(first).length
    : 0;
}

async function openTable(
  exits: ExitStack,
  call: InputCall,
  input: InputData,
  given: InputOptions,
): Promise<OpenInput | undefined> {
  const options = { ...given, isEvaluation: isInEvaluation() };
  const collecting = collectInput(call, captureInput(input, call.options), options);
  const closable = collecting.catch(() => undefined);
  exits.defer(async () => (await closable)?.close());
  // A list takes its place in the queue at once. A stream must not hold threads while it waits: it may need them.
  if (!Array.isArray(input.X) && (await collecting).rows === 0 && call.ifEmpty !== undefined)
    return undefined;
  const session = await takeSession(exits, call.job, call.options);
  // The threads start while the rows are read.
  session.host.wake(countEarlyWorkers(call.job === 'fit' ? estimateTableEntries(input.X) : 0));
  const collected = await collecting;
  session.host.wake(countEarlyWorkers(collected.rows * collected.table.names.length));
  const loaded = await loadCollected(session, collected, options);
  deferSpillRemoval(exits, session, loaded);
  const { createSpillPolicy: _policy, ...inMemory } = options;
  const reload: Reload = (changes) =>
    loadCollected(session, collected, { ...inMemory, ...changes });
  reload.release = () => collected.close();
  return { session, loaded, reload };
}

/** With `ifEmpty`, data without rows is no error, and that is the result of the call. */
export type InputCall<T = unknown> = Call & { readonly ifEmpty?: T };

/**
 * Queues a job on the program's threads, and loads the data into its host. Arrays are captured at the time of the call, and
 * many row objects are read in later turns of the event loop. Undefined if `ifEmpty` applies.
 */
export async function openInput(
  exits: ExitStack,
  call: InputCall,
  given: InputData,
  options: InputOptions,
): Promise<OpenInput | undefined> {
  checkSignal(call.options.signal, given.X);
  const input = sparseTables.get(given.X)?.(given, options) ?? given;
  const { X } = input;
  if (isMatrix(X) && call.ifEmpty !== undefined && countMatrixRows(X) === 0) return undefined;
  const opened = await (isMatrix(X) ? openMatrix : openTable)(exits, call, input, options);
  // A fit or a score may leave rows out, and its result does not show that.
  if (call.job === 'fit' || options.compared)
    for (const text of opened?.loaded.read.warnings ?? []) emitWarning(text);
  return opened;
}
