// The SHAP values of every row of a data set, for tree and linear models.
import { hasMissingEntries } from '../../engine/dataset/rows/absent.ts';
import { sampleRows, type SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { EncodedRow } from '../core/predict/sparse-row.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import type { Session } from '../core/model.ts';
import { buildRowIndex, unpackBytes } from '../core/parallel/rows.ts';
import { allocateArray, f32, viewRecord } from '../core/solver/buffers.ts';
import type { Explainer, ScoreUnit } from './explanation.ts';
import { orderByColumn } from './fields.ts';
import { unpackRow } from './sample.ts';
import { throwIfAborted } from '../../base/abort.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { mapInSteps, cellCost } from '../../base/steps.ts';
import { nextTurn } from '../../base/next-turn.ts';

/** The SHAP values of some rows. A row's values and the base value add up to its raw score. */
export type ShapValues = {
  /** Feature names, in the order of the data; for a matrix, column numbers. Trees omit the features that they never split on. */
  readonly features: readonly string[];
  /**
   * What the raw score is: the predicted `number`, its `logarithm`, the `log odds` of the class, its `share` of a forest's
   * votes, or an SVM's `distance` from the boundary.
   */
  readonly scale: ScoreUnit;
  /** For a classifier: the class whose score is explained. A positive value speaks for it. */
  readonly label?: string | number | boolean | bigint;
  /** The raw score when no feature is known. */
  readonly baseValue: number;
  /** For each row, one value per entry of `features`. */
  readonly values: readonly Float64Array[];
};

/** `values` are views of `flat`. */
export type ShapPart = Omit<ShapValues, 'features' | 'scale'> & { readonly flat: Float64Array };

/** The most SHAP values that are computed at a time. */
const partValues = 2 ** 20;
/** Rows that the calling thread explains between two turns of the event loop. */
const rowsPerTurn = 16;

export const listShapFeatures = ({ fields, margin }: Explainer): readonly string[] =>
  orderByColumn(fields)
    .map((i) => fields[i]!.name)
    .concat(margin?.name ?? []);

/** Appends its margin to the values of each row. */
function appendMargins(values: Float64Array, margins: Float64Array): Float64Array {
  const width = values.length / margins.length;
  const joined = new Float64Array(values.length + margins.length);
  margins.forEach((margin, row) => {
    joined.set(viewRecord(values, row, width), row * (width + 1));
    joined[row * (width + 1) + width] = margin;
  });
  return joined;
}

async function explainEachRow(
  { host, signal }: Session,
  { fields, sharesOf }: Explainer,
  data: Samples,
) {
  const order = orderByColumn(fields);
  const { at } = buildRowIndex(host, data, { first: 0, last: data.rows });
  const row: Float32Array & EncodedRow = allocateArray(host, f32(data.columns));
  const range = { first: data.first, last: data.first + data.rows };
  const isSparse = data.storage === 'csr' && !hasMissingEntries(data);
  const entries = isSparse ? sampleRows(host.arena, data, range)[Symbol.iterator]() : undefined;
  const work = host.arena.allocate(unpackBytes(data, 0));
  const flat = new Float64Array(data.rows * order.length);
  let baseValue = NaN;
  for (let i = 0; i < data.rows; i++) {
    if (i % rowsPerTurn === rowsPerTurn - 1) await nextTurn();
    throwIfAborted(signal);
    unpackRow(host, data, { entry: at + 16 * i, to: row.byteOffset, work });
    if (entries) row.nonzeros = [...(entries.next().value as SampleRow).indices];
    const { mean, adds } = await sharesOf(row);
    order.forEach((field, j) => (flat[i * order.length + j] = adds[field]!));
    baseValue = mean;
  }
  return { baseValue, flat };
}

/** Yields the SHAP values of consecutive parts of the data. A single row is not worth waking the workers. */
export async function* iterateShapValues(
  session: Session,
  explainer: Explainer,
  data: Samples,
): AsyncGenerator<ShapPart> {
  const width = listShapFeatures(explainer).length;
  for (const [, part] of iterateParts(session.host, data, Math.ceil(partValues / (width + 16)))) {
    const margins = await explainer.margin?.load(part);
    const { baseValue, flat: ofFeatures } =
      explainer.explainRows && part.rows > 1
        ? { baseValue: explainer.mean, flat: (await explainer.explainRows(part)).slice() }
        : await explainEachRow(session, explainer, part);
    const flat = margins ? appendMargins(ofFeatures, margins) : ofFeatures;
    yield {
      flat,
      baseValue,
      values: await runCooperatively(
        mapInSteps(part.rows, cellCost, (i) => viewRecord(flat, i, width)),
        session.signal,
      ),
    };
  }
}
