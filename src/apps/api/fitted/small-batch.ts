// For a few rows, messages to threads and profiling a table take far longer than the prediction, so both are skipped.
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import { hasThresholds } from '../../../data/cells/thresholds.ts';
import type { Preprocessing } from '../../../data/preprocessing.ts';
import type { FeatureColumn, NumberColumn } from '../../../engine/dataset/schema.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import { createRowEncoder } from '../../../models/anywhere/rows.ts';
import { hasNamedFeatures } from '../../../models/anywhere/samples.ts';
import type { EncodedRow } from '../../../models/core/predict/sparse-row.ts';
import { traits } from '../../../models/traits/by-model.ts';
import type { Fitted } from './fitted.ts';
import type { InputData } from '../inputs/input-types.ts';
import { countMatrixRows, type Numbers, type SparseMatrix } from '../inputs/matrix.ts';
import { isMatrix } from '../inputs/rows.ts';

/** A row's path through a tree takes about as long as reading this many parameters of a linear model. */
const treeReads = 64;

/** True if a prediction takes a few milliseconds at most. */
export function isSmallBatch(fitted: Fitted, X: InputData['X']): boolean {
  const { model, tensors, facts } = fitted;
  const rows = Array.isArray(X) ? X.length : isMatrix(X) ? countMatrixRows(X) : Infinity;
  const parameters = tensors.reduce((sum, { values }) => sum + values.length, 0);
  const { trees } = facts as { readonly trees?: unknown };
  const reads = typeof trees === 'number' ? Math.min(parameters, treeReads * trees) : parameters;
  return (
    !traits[model]?.reusesParameters &&
    rows <= limits.inlineRowsMax &&
    Math.max(parameters, rows * reads) <= limits.inlineWorkMax
  );
}

/** Returns a test for the cells that cannot be an error: numbers, truth values, texts and categories, known or not. */
function createPlainCellTest(feature: FeatureColumn): (cell: unknown) => boolean {
  if (feature.part || feature.aside || 'offset' in feature) return () => false;
  if (feature.kind === 'truth') return (cell) => cell === null || typeof cell === 'boolean';
  if (feature.kind === 'number')
    return (cell) =>
      cell === null || (typeof cell === 'number' && Number.isFinite(Math.fround(cell)));
  const isText = 'categories' in feature || feature.kind === 'words';
  return (cell) => cell === null || (typeof cell === 'string' && isText);
}

function dropThresholds(feature: FeatureColumn): FeatureColumn {
  const { thresholds: _, ...others } = feature as NumberColumn;
  return others;
}

function toSparse(
  rows: readonly Row[],
  encode: (row: Row) => EncodedRow,
  columns: number,
): SparseMatrix {
  const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
  for (const row of rows) {
    const x = encode(row);
    for (const j of x.nonzeros ?? upTo(columns)) {
      if (x[j] === 0) continue;
      index.push(j);
      value.push(x[j]!);
    }
    rowStart.push(index.length);
  }
  return { columns, rowStart, index, value };
}

/** Returns a function that encodes row objects as `predictOne` does; it returns undefined unless all cells are plain. */
export function createBatchEncoder({
  schema,
  columns,
  storage,
  hasRemainders,
}: Preprocessing<'samples'>): (X: InputData['X']) => Numbers | undefined {
  // Kernels for bytes round differently from those for floats. Encoded rows have no remainders.
  if (!hasNamedFeatures(schema) || storage === 'u8' || hasRemainders) return () => undefined;
  // The matrix is rounded by the thresholds, which must happen only once.
  const unrounded = { ...schema, features: schema.features.map(dropThresholds) };
  const encode = createRowEncoder(unrounded, columns, {
    hasRemainders: hasThresholds(schema),
    isTransient: storage === 'csr',
  });
  const tests = schema.features.map(createPlainCellTest);
  const isPlain = (row: Row | null) =>
    row?.constructor === Object && schema.features.every(({ name }, i) => tests[i]!(row[name]));
  return (X) => {
    if (!Array.isArray(X) || isMatrix(X) || !Array.from(X as Row[]).every(isPlain))
      return undefined;
    return storage === 'csr' ? toSparse(X as Row[], encode, columns) : (X as Row[]).map(encode);
  };
}
