// Several columns to predict. Rows are read once. Each target gets a view of the rows with the target as the label.
import type { Samples, Target } from './dataset.ts';
import type { Schema, TargetColumn } from './schema.ts';

const toRef = ({ name, heading, at }: TargetColumn) =>
  heading === undefined ? { name, at } : { name, heading, at };

/** The targets as ignored columns. The schemas of all targets share these objects. */
const ignoredTargets = new WeakMap<object, Schema['leftOut']>();

/** The schema of a model that predicts one of several targets. The other targets become ignored columns. */
export function schemaForTarget({ targets = [], ...schema }: Schema, name: string): Schema {
  const index = targets.findIndex((target) => target.name === name);
  const selected = targets[index];
  const ignored =
    ignoredTargets.get(targets) ?? targets.map((one) => ({ ...toRef(one), why: 'asked' as const }));
  ignoredTargets.set(targets, ignored);
  return {
    ...schema,
    label:
      selected === undefined
        ? null
        : { ...toRef(selected), ...('form' in selected && { form: selected.form }) },
    leftOut: schema.leftOut.concat(ignored.toSpliced(index, selected ? 1 : 0)),
  };
}

/** Copies of the blocks whose labels are one contiguous array at `address`, and in f64 at `exact`. */
export function withLabelsAt(
  blocks: Samples['blocks'],
  address: number,
  exact?: number,
): Samples['blocks'] {
  let row = 0;
  return blocks.map(({ exact: _, ...block }) => {
    const labels = {
      target: address + 4 * row,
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
    blocks: withLabelsAt(data.blocks, place, exact),
    ...(data.schema && { schema: schemaForTarget(data.schema, target.name) }),
  };
}
