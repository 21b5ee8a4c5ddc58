// Summarises the training data for the user: the label column and the feature columns.
import type { Dataset } from '../engine/dataset/dataset.ts';
import { ownColumns, type Schema, type TargetColumn } from '../engine/dataset/schema.ts';
import type { TrainedModel } from '../models/core/model.ts';

type Predicted = {
  /** Name of the predicted column; empty if the file has no names. */
  readonly name: string;
  readonly at: number;
  /** The classes; absent if numbers are predicted. */
  readonly classes?: readonly string[];
  /** The class of interest, if there is one. */
  readonly wanted?: string;
};

export type Learnt = {
  readonly rows: number;
  /** Number of columns that are used. */
  readonly columns: number;
  /** The predicted column, if there is a single one. */
  readonly label?: Predicted;
  /** The predicted columns, if there are several. */
  readonly targets?: readonly Predicted[];
};

const predictedOf = ({ name, at, categories: classes }: TargetColumn): Predicted => {
  return { name, at, ...(classes !== undefined && { classes }) };
};

/** Undefined if the data is not a table. The model's schema takes precedence, because it may have dropped columns. */
export function learntFrom(
  data: Dataset,
  { facts }: Pick<TrainedModel, 'facts'>,
): Learnt | undefined {
  if (data.kind !== 'samples' || data.schema === undefined) return undefined;
  const { rows, classes, wanted, labels } = data;
  const { features, label, targets } = (facts['schema'] as Schema | undefined) ?? data.schema;
  const known = label !== null && labels !== 'none';
  return {
    rows,
    columns: ownColumns(features).filter(({ aside }) => aside !== true).length,
    ...(targets && { targets: targets.map(predictedOf) }),
    ...(known && {
      label: {
        ...label,
        ...(labels !== 'number' && { classes }),
        ...(wanted !== undefined && { wanted }),
      },
    }),
  };
}
