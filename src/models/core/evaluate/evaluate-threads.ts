// Evaluates predictions on the workers of one host. Each takes a share of the rows, as the hosts of a cluster do, so the
// report is that of the main thread, to the last bit.
import { sumBy } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import {
  detectArrayType,
  viewArray,
  type ArrayType,
  type SharedArray,
} from '../../../engine/memory/arrays.ts';
import { reduceWeights } from '../../metrics/weights.ts';
import type { Session } from '../model.ts';
import { definePeerProgram } from '../parallel/thread-peers.ts';
import type { Predictions } from '../predict/predictions.ts';
import { allocateArray } from '../solver/buffers.ts';
import { addInSteps, createEvaluator, type EvaluatedRows } from './evaluator.ts';
import { estimateEvaluationNs } from './evaluation-cost.ts';

/** An array in the shared memory, with `width` values for each row. */
type Column = Readonly<Record<'at' | 'width', number>> & { readonly arrayType: ArrayType };

type Fields = Readonly<Record<string, unknown>>;

const hasFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Copies batches of the same form into the shared memory. Returns that form, with a `Column` for each array. */
function* storeBatches(arena: Arena, batches: readonly unknown[], rows: number): Steps<unknown> {
  const [form] = batches;
  const type = detectArrayType(form);
  if (type !== undefined) {
    const parts = batches as readonly SharedArray[];
    const joined = allocateArray({ arena }, { type, length: sumBy(parts, ({ length }) => length) });
    let end = 0;
    for (const part of parts) {
      yield* forEachRange(part.length, 1, (first, last) =>
        joined.set(part.subarray(first, last), end + first),
      );
      end += part.length;
    }
    return { arrayType: type, at: joined.byteOffset, width: end / rows } satisfies Column;
  }
  if (!hasFields(form)) return form;
  const stored: Record<string, unknown> = {};
  for (const name of Object.keys(form)) {
    const fields = batches.map((batch) => (batch as Fields)[name]);
    if (form[name] !== undefined) stored[name] = yield* storeBatches(arena, fields, rows);
  }
  return stored;
}

/** The stored form with views of some rows. */
function viewRows(arena: Arena, stored: unknown, first: number, last: number): unknown {
  if (!hasFields(stored)) return stored;
  if ('arrayType' in stored) {
    const { arrayType, at, width } = stored as Column;
    const all = viewArray(arena, arrayType, { at, length: last * width });
    return all.subarray(first * width);
  }
  return Object.fromEntries(
    Object.entries(stored).map(([name, field]) => [name, viewRows(arena, field, first, last)]),
  );
}

type Options = { readonly rows: number; readonly labelled: unknown; readonly predicted: unknown };

export const evaluationProgram = definePeerProgram(
  'evaluate',
  function* (peers, { arena, options }: { arena: Arena; options: Options }) {
    const { rows } = options;
    const { first, last } = splitRange(rows, peers.hosts, peers.rank);
    const { truth, ...labelled } = viewRows(arena, options.labelled, first, last) as EvaluatedRows;
    const { total } = yield* reduceWeights(peers, labelled.weights, rows);
    const { add, end } = createEvaluator(truth, { ...labelled, whole: { rows, total } });
    yield* addInSteps(add, viewRows(arena, options.predicted, first, last) as Predictions, 0);
    const result = yield* end(peers);
    return result && { report: result.report, isUnranked: result.isUnranked };
  },
);

/** The steps of a typical evaluation: workers exchange values after each. */
const steps = 12;

/** `batches`: the predictions of all rows, as `joinPredictions` returns them. `data`: any data set of the job. */
export async function evaluateOnThreads(
  session: Session,
  data: Dataset,
  batches: readonly Predictions[],
  labelled: EvaluatedRows,
) {
  const [{ arena }, rows] = [session.host, labelled.truth.length];
  const store = (parts: readonly unknown[]) =>
    runCooperatively(storeBatches(arena, parts, rows), session.signal);
  const [{ classes = [] } = {}] = batches.filter((batch) => batch.kind === 'classes');
  const stepNs = estimateEvaluationNs(labelled, classes.length) / steps;
  const mark = arena.mark();
  try {
    const options = { rows, labelled: await store([labelled]), predicted: await store(batches) };
    // Even if the user has named many threads, a report is too short to start them all.
    const byWork = session.byWork !== undefined;
    return await evaluationProgram.runSteps(
      { ...session, byWork },
      { data, options, stepNs, steps },
    );
  } finally {
    arena.release(mark);
  }
}
