// Several columns to predict. Rows are read once. Each target gets a view of the rows with the target as the label.
import type { Samples, Target } from './dataset.ts';
import type { Schema, TargetColumn } from './schema.ts';

const toRef = ({ name, heading, at }: TargetColumn) =>
  heading === undefined ? { name, at } : { name, heading, at };

const targetsByName = new WeakMap<object, ReadonlyMap<string, TargetColumn>>();

/**
 * The schema of a model that predicts one of several targets. The other targets become ignored columns. These are listed
 * on demand, since the lists of all targets together grow with the square of their number.
 */
export function schemaForTarget({ targets = [], ...schema }: Schema, name: string): Schema {
  if (!targetsByName.has(targets))
    targetsByName.set(
      targets,
      new Map(targets.toReversed().map((target) => [target.name, target])),
    );
  const selected = targetsByName.get(targets)!.get(name);
  let leftOut: Schema['leftOut'] | undefined;
  return {
    ...schema,
    label:
      selected === undefined
        ? null
        : { ...toRef(selected), ...('form' in selected && { form: selected.form }) },
    get leftOut() {
      return (leftOut ??= schema.leftOut.concat(
        targets.flatMap((other) => (other === selected ? [] : { ...toRef(other), why: 'asked' })),
      ));
    },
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
