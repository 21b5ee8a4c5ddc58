// The reasons for a prediction on a page: the SHAP values of its row.
import { attempt } from '../../../base/attempt.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Steps } from '../../../base/steps.ts';
import { formatShort } from '../../explain/fields.ts';
import { formatContribution } from '../../explain/format.ts';
import { listShapValues, type RowValues } from '../../explain/row-values.ts';
import { countSampleRows, spreadRows } from '../../explain/shapley-paths.ts';
import { fromDisplayValue } from '../../explain/units.ts';
import type { Background } from '../explain.ts';
import { createEncoder } from '../samples.ts';
import type { PageModel } from './model.ts';
import { pickShownClass, toRowObject, type Row } from './predictions.ts';
import type { Table } from './table.ts';

export type Reasons = RowValues & { readonly classIndex: number };
export type ReasonFinder = (row: Row) => Steps<Reasons>;

/** The sample of a table that `explain` would take, without the rows that cannot be encoded. */
function sampleTable(table: Table, features: number, encode: (row: Row) => Float32Array) {
  const { rows } = table;
  return spreadRows(rows.length, Math.min(rows.length, countSampleRows(features)))
    .map((row) => attempt(() => encode(toRowObject(table, rows[row]!))))
    .filter((cells) => cells !== undefined);
}

/** Undefined if the model has no reasons, or if it needs a background and `table` has no other row to compare with. */
export function createReasonFinder(
  page: PageModel,
  table: Table | undefined,
): ReasonFinder | undefined {
  const { model, facts, explainer } = page;
  if (explainer === undefined) return undefined;
  const { unit, fields, needsBackground } = explainer;
  const read = createEncoder(facts, true);
  const encode = (row: Row) => Float32Array.from(read(row));
  const background: Background =
    needsBackground && table ? sampleTable(table, facts.features, encode) : [];
  if (needsBackground && background.length < 2) return undefined;
  return function* (row) {
    const [cells, prediction] = [encode(row), model.predict(row)];
    const isClassifier = model.classes.length > 0;
    const classIndex = isClassifier ? pickShownClass(page, prediction) : 0;
    const shares = yield* explainer.explain(cells, classIndex, background);
    // A base margin accounts for what the features leave of the prediction.
    const margins = (facts.baseMargin ? [facts.baseMargin] : []).map(({ name = '' }) => {
      const shown = isClassifier ? model.predictProba(row)[classIndex]! : Number(prediction);
      const value = fromDisplayValue(unit, shown) - shares.mean - sumBy(shares.adds, (x) => x);
      return { name, featureValue: formatShort(value), value };
    });
    return { classIndex, ...listShapValues(shares, { fields, cells, margins }) };
  };
}

/** The largest reasons, as in `carat 0.3 (-3,100)`. */
export const formatReasons = (
  { explainer }: PageModel,
  { shapValues }: Reasons,
  count: number,
): string[] =>
  shapValues.slice(0, count).map(({ name, featureValue, value }) => {
    return `${name} ${featureValue} (${formatContribution(explainer!.unit, value)})`;
  });

/** A sentence that says what the reasons are. */
export function describeReasons({ explainer, facts, label, positiveClass }: PageModel): string {
  const { unit, needsBackground } = explainer!;
  const name =
    positiveClass < 0 ? 'the predicted class' : `${label} = ${facts.classes[positiveClass]}`;
  const effect = {
    number: `adds to ${label}`,
    logarithm: `multiplies ${label} by`,
    share: `adds to the probability of ${name}`,
    'log odds': `multiplies the odds of ${name} by`,
    distance: `adds to the score of ${name}`,
  }[unit];
  const average = needsBackground ? 'the rows of the table' : 'the training set';
  return `Top features are SHAP values: what each cell ${effect}, compared with the average of ${average}.`;
}
