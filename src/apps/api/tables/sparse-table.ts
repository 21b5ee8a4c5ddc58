// Passes the table of a LibSVM file to a model as a sparse matrix. As in the file, a feature's index is its position.
import { configError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import { isForTraining } from '../../../data/load/sample-options.ts';
import { markCaptured } from '../inputs/capture-input.ts';
import type { InputData, InputOptions } from '../inputs/input-types.ts';
import type { SparseMatrix } from '../inputs/matrix.ts';
import { parseRowValues } from '../inputs/row-values.ts';
import type { DataTable } from './data-table.ts';
import type { Segment } from './segments.ts';
import { runToCompletion } from '../../../base/steps.ts';

type SparseView = {
  readonly columns: number;
  readonly base: number;
  readonly fields: readonly number[];
  readonly segments: readonly Segment[];
};

/** `positions`: the column of each field in the matrix, or −1. */
function gatherEntries(
  segments: readonly Segment[],
  positions: Int32Array,
): Omit<SparseMatrix, 'columns'> {
  const capacity = sumBy(segments, ({ batch: { entries }, rows }) =>
    rows.reduce((sum, row) => sum + entries!.rowStart[row + 1]! - entries!.rowStart[row]!, 0),
  );
  const rowStart = new Int32Array(sumBy(segments, ({ rows }) => rows.length) + 1);
  const [index, value] = [new Int32Array(capacity), new Float32Array(capacity)];
  let [count, done] = [0, 0];
  for (const { batch, rows } of segments) {
    const from = batch.entries!;
    for (const row of rows) {
      for (let at = from.rowStart[row]!; at < from.rowStart[row + 1]!; at++) {
        index[count] = positions[from.index[at]!]!;
        if (index[count]! >= 0) value[count++] = from.value[at]!;
      }
      rowStart[++done] = count;
    }
  }
  return { rowStart, index: index.subarray(0, count), value: value.subarray(0, count) };
}

/** @throws ERR_CONFIG if the target is a feature */
export function toMatrixInput(
  view: SparseView,
  input: InputData,
  options: InputOptions,
): InputData {
  const table = input.X as DataTable;
  const { like, compared, keepsLabels, group } = options;
  const base = like?.base ?? view.base;
  const shift = view.base - base;
  const columns = Math.max(like?.columns ?? 0, isForTraining(options) ? view.columns + shift : 0);
  const positions = new Int32Array(view.columns).fill(-1);
  for (const field of view.fields)
    if (field < view.columns && field + shift < columns) positions[field] = field + shift;
  const X = { columns, ...gatherEntries(view.segments, positions) };
  markCaptured(X);
  const usesLabels =
    (compared || keepsLabels) && options.labels !== 'none' && table.columns.includes('label');
  const { y = usesLabels ? 'label' : undefined } = input;
  if (typeof y === 'string' && y !== 'label')
    throw configError('the target of a LibSVM table must be its column "label"', y);
  const groups =
    group === 'qid' && runToCompletion(parseRowValues({ groups: table.column(group) }));
  return {
    ...input,
    X,
    base,
    y: typeof y === 'string' ? table.column(y) : y,
    values: { ...input.values, ...groups },
  };
}
