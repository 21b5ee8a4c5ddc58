// Summarises the training data for the user: the label column and the feature columns.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { uniqueBySourceColumn, type TargetColumn } from '../../engine/dataset/schema.ts';
import type { TrainedModel } from '../../models/core/model.ts';

type TargetSummary = {
  /** Name of the predicted column; empty if the file has no names. */
  readonly name: string;
  /** Position of the column in the file, from 0. */
  readonly index: number;
  /** The classes; absent if numbers are predicted. */
  readonly classes?: readonly string[];
  /** The class of interest, if there is one. */
  readonly positiveClass?: string;
};

export type DataSummary = {
  readonly rows: number;
  /** Number of columns that are used. */
  readonly columns: number;
  /** The predicted column, if there is a single one. */
  readonly label?: TargetSummary;
  /** The predicted columns, if there are several. */
  readonly targets?: readonly TargetSummary[];
};

const summarizeTarget = ({ name, at, categories: classes }: TargetColumn): TargetSummary => {
  return { name, index: at, ...(classes !== undefined && { classes }) };
};

const renamePosition = <Column extends { readonly at: number }>({ at, ...column }: Column) => ({
  ...column,
  index: at,
});

/** Undefined if the data is not a table. The model's schema takes precedence, because it may have dropped columns. */
export function summarizeData(
  data: Dataset,
  { facts }: Pick<TrainedModel, 'facts'>,
): DataSummary | undefined {
  if (data.kind !== 'samples' || data.schema === undefined) return undefined;
  const { rows, classes, wanted, labels } = data;
  const { features, label, targets } = facts.schema ?? data.schema;
  const hasLabel = label !== null && labels !== 'none';
  return {
    rows,
    columns: uniqueBySourceColumn(features).filter(({ aside }) => !aside).length,
    ...(targets && { targets: targets.map(summarizeTarget) }),
    ...(hasLabel && {
      label: {
        ...renamePosition(label),
        ...(labels !== 'number' && { classes }),
        ...(wanted !== undefined && { positiveClass: wanted }),
      },
    }),
  };
}
