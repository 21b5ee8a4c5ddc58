// The SHAP values of a row as people see them, in `explain` and on prediction pages.
import type { Contributions, RowExplanation } from './explanation.ts';
import { formatCell, type Field } from './fields.ts';

export type RowValues = Pick<RowExplanation, 'baseValue' | 'score' | 'shapValues'>;

/** Names the contributions that are not 0, the largest first. `margins`: that of the base margin, if there is one. */
export function listShapValues(
  { mean, adds }: Contributions,
  {
    fields,
    cells,
    margins,
  }: {
    readonly fields: readonly Field[];
    readonly cells: Float32Array;
    readonly margins: RowValues['shapValues'];
  },
): RowValues {
  const parts = fields
    .map((field, i) => ({
      name: field.name,
      featureValue: formatCell(field, cells),
      value: adds[i]!,
    }))
    .concat(margins);
  const score = parts.reduce((sum, { value }) => sum + value, mean);
  const nonzero = parts.filter((part) => part.value !== 0);
  nonzero.sort((a, b) => Math.abs(b.value) - Math.abs(a.value));
  return { baseValue: mean, score, shapValues: nonzero };
}
