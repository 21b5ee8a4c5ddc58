// Several columns to predict. Rows are read once. Each target gets a view of the rows with the target as the label.
import type { Samples, Target } from './dataset.ts';
import type { Schema, TargetColumn } from './schema.ts';

/** The schema of a model that predicts one of several targets. The other targets become ignored columns. */
export function schemaFor({ targets = [], ...schema }: Schema, name: string): Schema {
  const place = ({ name, heading, at }: TargetColumn) =>
    heading === undefined ? { name, at } : { name, heading, at };
  const own = targets.find((target) => target.name === name);
  const others = targets.filter((target) => target !== own);
  return {
    ...schema,
    label: own === undefined ? null : { ...place(own), ...('form' in own && { form: own.form }) },
    leftOut: [
      ...schema.leftOut,
      ...others.map((other) => ({ ...place(other), why: 'asked' as const })),
    ],
  };
}

/** Copies of the blocks whose labels are one contiguous array at `place`, and in f64 at `exact`. */
export function labelledAt(
  blocks: Samples['blocks'],
  place: number,
  exact?: number,
): Samples['blocks'] {
  let row = 0;
  return blocks.map(({ exact: _, ...block }) => {
    const labels = {
      target: place + 4 * row,
      ...(exact !== undefined && { exact: exact + 8 * row }),
    };
    row += block.rows;
    return { ...block, ...labels };
  });
}

/** The rows with one of the targets as the label. */
export function withTarget({ targets: _, ...data }: Samples, target: Target): Samples {
  const { classes, wanted, place, exact, scaling, ...label } = target;
  return {
    ...data,
    ...scaling,
    labels: label.labels,
    label: { ...label, isGuessed: false },
    classes,
    ...(wanted !== undefined && { wanted }),
    blocks: labelledAt(data.blocks, place, exact),
    ...(data.schema && { schema: schemaFor(data.schema, target.name) }),
  };
}
