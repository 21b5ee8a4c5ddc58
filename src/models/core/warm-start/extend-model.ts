// Extends the saved model of a warm start to the columns and classes of the batch, whose preprocessing extends the
// model's own (data/table/extend-schema.ts). New columns get neutral parameters, so the predictions stay the same.
import type { Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import { mapColumns } from '../../../engine/dataset/schema.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { moveClassesOnHost } from '../../store/host-classes.ts';
import { splitShape, viewFloats, type Axes } from './axes.ts';
import { mapIdsToModelRows, throwWarmStartError } from './warm-start-checks.ts';
import type { Tensor, TrainedModel, ColumnFacts } from '../model.ts';

/** Kernels read whole vectors, so tensors are followed by zeros. */
const paddingBytes = 64;

/** `mapping`: the new index of each old one; by default the same. */
type Growth = {
  readonly axis: number;
  readonly length: number;
  readonly mapping?: Int32Array;
  readonly initial?: number;
};

/** A copy of an f32 tensor that is longer along one axis. */
function growTensor(arena: Arena, tensor: Tensor, growth: Growth): Tensor {
  const { axis, length, mapping, initial = 0 } = growth;
  const { outer, length: before, inner } = splitShape(tensor.shape, axis);
  if (before === length) return tensor;
  const bytes = outer * length * inner * 4 + paddingBytes;
  const grown = { ...tensor, shape: tensor.shape.with(axis, length), at: arena.allocate(bytes) };
  arena.wipe(grown.at, bytes);
  const [from, to] = [viewFloats(arena, tensor), viewFloats(arena, grown).fill(initial)];
  for (let o = 0; o < outer; o++) {
    for (let i = 0; i < before; i++) {
      const [source, target] = [
        (o * before + i) * inner,
        (o * length + (mapping?.[i] ?? i)) * inner,
      ];
      for (let k = 0; k < inner; k++) to[target + k] = from[source + k]!;
    }
  }
  return grown;
}

/** The batch's column for each column of the saved model; undefined if no column has moved. */
export function findColumnMapping({ facts }: TrainedModel, data: Samples): Int32Array | undefined {
  const { schema, features } = facts;
  if (schema === undefined || data.schema === undefined) return undefined;
  return mapColumns(schema, data.schema, features!);
}

/** The indices of the batch's classes that the saved model lacks. */
export function listNewClasses({ facts }: TrainedModel, classes: readonly string[]): number[] {
  const known = new Set(facts.classes);
  return [...classes.keys()].filter((k) => !known.has(classes[k]!));
}

/** @throws ERR_CONFIG if the batch has new columns or classes, and the model cannot grow */
function checkGrowth(from: TrainedModel<ColumnFacts>, data: Samples, axes: Axes): void {
  const { model, facts } = from;
  const { classes, features } = facts;
  const remedy = 'remove these rows, or train a new model on all rows';
  const added = data.classes[listNewClasses(from, data.classes)[0] ?? -1];
  if (added !== undefined && axes.fixedClasses === true) {
    const rule = `this ${model} model cannot add classes to its ${classes.length}`;
    throwWarmStartError(`${rule}, and the data has the new class "${added}"`, remedy);
  }
  if (data.columns > features && axes.fixedColumns === true) {
    const rule = `this ${model} model cannot add features to its ${features}`;
    throwWarmStartError(`${rule}, and the data has ${data.columns}`, remedy);
  }
}

/**
 * For a user's program, which does not declare the axes of its tables. Their rows can only stay where they are.
 * @throws ERR_CONFIG if the batch moves a class, a column, a user or an item
 */
export function checkStableIndices(from: TrainedModel, data: Dataset): void {
  const remedy = 'remove these rows, or train a new model on all rows';
  const rule = 'the tables of a custom algorithm have a fixed size';
  const classes = data.kind === 'ratings' ? [] : data.classes;
  const shifting = classes.find((name, k) => name !== (from.facts.classes?.[k] ?? name));
  if (shifting !== undefined)
    throwWarmStartError(
      `${rule}, and the new class "${shifting}" would shift the later ones`,
      remedy,
    );
  if (data.kind === 'samples') {
    const moved = findColumnMapping(from, data)?.findIndex((to, column) => to !== column) ?? -1;
    if (moved < 0) return;
    const added = `the new column "${data.columnNames[moved]}" would shift the later ones`;
    throwWarmStartError(`${rule}, and ${added}`, remedy);
  }
  if (data.kind !== 'ratings') return;
  for (const side of ['user', 'item'] as const) {
    if (mapIdsToModelRows(from, data, side)[0] === 0) continue;
    throwWarmStartError(
      `${rule}, and the new ${side} ${data[`${side}Base`]} would shift them`,
      remedy,
    );
  }
}

/** Returns the model with parameters for all columns and classes of `data`. @throws ERR_CONFIG */
export function extendModel(
  arena: Arena,
  saved: TrainedModel<ColumnFacts>,
  data: Samples,
  axes: Axes,
): TrainedModel {
  checkGrowth(saved, data, axes);
  const { columns, classes, columnNames, schema } = data;
  const from = moveClassesOnHost(arena, saved, classes);
  const mapping = findColumnMapping(from, data);
  const remapped = mapping && axes.remap?.(arena, from, { data, columns: mapping });
  const tensors = (remapped ?? from.tensors).map((tensor) => {
    const { column, initial = 0 } = axes.tensors?.[tensor.name] ?? {};
    const growth = { length: columns, initial, ...(mapping && { mapping }) };
    return column === undefined ? tensor : growTensor(arena, tensor, { axis: column, ...growth });
  });
  const { exposure } = from.facts;
  const facts = {
    ...from.facts,
    features: columns,
    columnNames,
    ...(schema && { schema }),
    ...(typeof exposure === 'number' && { exposure: mapping?.[exposure] ?? exposure }),
  };
  return { ...from, facts, tensors };
}
