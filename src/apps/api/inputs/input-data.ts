// Copies the data of a call into the memory of a host.
//
//   a table, in any form ─▶ typed batches, begun at once ─┐ table-input.ts
//   rows of numbers ──────────────────────────────────────┤ matrix-input.ts
//                                              job start  └─▶ Samples in the arena
import { limits } from '../../../base/limits.ts';
import { importSpillRules } from '../../../jobs/read/input.ts';
import type { Session } from '../../../models/core/model.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';
import type { InputData, InputOptions, LoadedInput, Reload } from './input-types.ts';
import {
  isSmall,
  loadMatrix,
  prepareMatrix,
  watchInput,
  type MatrixInput,
} from './matrix-input.ts';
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
import type { CollectedTable } from '../tables/collect.ts';
import { finishMatrix } from './apply-row-values.ts';
import { canCaptureInHost, captureInput } from './capture-input.ts';
import { emitWarning } from '../options/emit-warning.ts';
import { checkSignal } from '../options/abort-options.ts';
import { isSplitPart } from './split-parts.ts';

export type { InputData, InputOptions, LoadedInput, Reload };

type Body<T> = (session: Session, loaded: LoadedInput, reload?: Reload) => Promise<T>;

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

/** Runs `body`, and then removes the spill file of the loaded rows, if they have one. */
async function withLoaded<T>(session: Session, { data }: LoadedInput, body: () => Promise<T>) {
  if (data.spill === undefined) return body();
  return (await importSpillRules()).withSpillCleanup(data, session.warn, body);
}

/** A matrix of up to this share of the memory is captured in the host. A larger one is likely to spill. */
const stagedShare = 0.75;

function withMatrixOnHost<T>(
  { job, options }: Call,
  input: InputData,
  inputOptions: InputOptions,
  body: Body<T>,
) {
  const X = input.X as Numbers;
  const capacity = Math.min(options.memory ?? Infinity, limits.memoryBytes);
  // A job that starts at once captures this matrix in its host.
  let isUncaptured =
    canCaptureInHost(X, options) && 4 * countStoredNumbers(X) <= stagedShare * capacity;
  let matrix: MatrixInput | undefined = prepareMatrix(
    isUncaptured ? { ...captureInput({ ...input, X: [] }), X } : captureInput(input, options),
    inputOptions,
  );
  if (job === 'fit') checkRowLimit(countMatrixRows(matrix.X));
  const { createSpillPolicy: _policy, ...inMemory } = inputOptions;
  const maySpill = hasDisk() && (options.memory !== undefined || !isSmall(matrix));
  const checkUnchanged = options.copy === false ? watchInput(matrix) : undefined;
  const result = runOnSharedHost(job, options, undefined, async ({ arena }, session) => {
    if (isUncaptured)
      matrix = { ...matrix!, ...stageMatrix(arena, matrix!.X as FlatMatrix | SparseMatrix) };
    isUncaptured = false;
    const loaded = await loadMatrix(session, matrix!, maySpill ? inputOptions : inMemory);
    // Training may take hours, and needs the memory of the copy.
    matrix = undefined;
    return withLoaded(session, loaded, async () => {
      checkUnchanged?.();
      return body(
        session,
        await finishMatrix(session, loaded, {
          ...inputOptions,
          values: input.values,
          base: input.base,
        }),
      );
    });
  });
  if (isUncaptured) matrix = { ...matrix, X: copyMatrix(matrix.X) };
  isUncaptured = false;
  return result;
}

/** Queues a job on a table that is being collected. */
function withTableOnHost<T>(
  { job, options }: Call,
  table: Promise<CollectedTable>,
  inputOptions: InputOptions,
  body: Body<T>,
): Promise<T> {
  return runOnSharedHost(job, options, undefined, async (_, session) => {
    // The threads start while the rows are read.
    session.host.wake();
    const collected = await table;
    const loaded = await loadCollected(session, collected, inputOptions);
    const { createSpillPolicy: _policy, ...inMemory } = inputOptions;
    const reload: Reload = (changes) =>
      loadCollected(session, collected, { ...inMemory, ...changes });
    reload.release = () => collected.close();
    return withLoaded(session, loaded, () => body(session, loaded, reload));
  });
}

/**
 * Queues a job on the program's threads, and passes the data to `body` in the job's host. Arrays are captured at the
 * time of the call, and many row objects are read in later turns of the event loop. With `ifEmpty`, a table without rows gives
 * that result, and no error.
 */
export async function withInputOnHost<T>(
  call: Call & { readonly ifEmpty?: T },
  input: InputData,
  inputOptions: InputOptions,
  use: Body<T>,
): Promise<T> {
  checkSignal(call.options.signal, input.X);
  const body: Body<T> = (session, loaded, reload) => {
    // A fit or a score may leave rows out, and its result does not show that.
    if (call.job === 'fit' || inputOptions.compared)
      for (const text of loaded.read.warnings) emitWarning(text);
    return use(session, loaded, reload);
  };
  input = sparseTables.get(input.X)?.(input, inputOptions) ?? input;
  const { X } = input;
  const { ifEmpty } = call;
  if (isMatrix(X)) {
    if (ifEmpty !== undefined && countMatrixRows(X) === 0) return ifEmpty;
    return withMatrixOnHost(call, input, inputOptions, body);
  }
  const collecting = collectInput(call, captureInput(input, call.options), inputOptions);
  const closable = collecting.catch(() => undefined);
  try {
    // A list takes its place in the queue at once. A stream must not hold threads while it waits: it may need them.
    if (!Array.isArray(X) && (await collecting).rows === 0 && ifEmpty !== undefined) return ifEmpty;
    const options = { ...inputOptions, isSplitPart: isSplitPart(X) };
    return await withTableOnHost(call, collecting, options, body);
  } finally {
    await (await closable)?.close();
  }
}
