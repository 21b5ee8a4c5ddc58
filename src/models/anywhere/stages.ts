// The predictions of gradient boosting after each round. Every row walks the trees once, and a stage adds its round's leaves.
import { maxBy } from '../../base/lists.ts';
import type { RowModel, SavedModel } from './row-model.ts';
import { scoreModelOpener } from './samples.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { createSumConverter, createTreeSummer, readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';
import { extractMember } from '../trees/members.ts';
import { listQuantileMembers, orderQuantiles } from '../trees/quantiles.ts';

/** A row's running sums, in f32 as in a prediction, and the leaves that it reaches. */
export type StagedRow = {
  readonly sums: Float32Array;
  readonly leaves: Float32Array;
  readonly exposure: number | undefined;
  readonly margins: ArrayLike<number> | undefined;
};

/** Returns a function that prepares a loaded row for `iterateStages`. */
export function createRowStager(
  saved: SavedModel,
): (row: { readonly x: Float32Array }, margins: StagedRow['margins']) => StagedRow {
  const facts = saved.facts as TreesMetadata;
  const { trees, outputs, exposure = -1 } = facts;
  const values = readTreeValues(facts, createTensorLookup(saved.tensors));
  // With an output for each tree, nothing is added up. Loaded rows are already scaled.
  const listLeaves = createTreeSummer({ ...facts, outputs: trees, scale: 1 }, values);
  return ({ x }, margins) => ({
    sums: new Float32Array(outputs),
    leaves: Float32Array.from(listLeaves(x)),
    exposure: x[exposure],
    margins,
  });
}

/** The model of the first `trees` trees. Its input is a `StagedRow`. */
function openStage(saved: SavedModel, trees: number): RowModel {
  const convert = createSumConverter({ ...(saved.facts as TreesMetadata), trees });
  const score = ({ sums, exposure, margins }: StagedRow) =>
    convert(Array.from(sums), exposure, margins);
  const openEncoder = () => (row: unknown) => row as never;
  // The rows have their margins already.
  const facts = { ...saved.facts, baseMargin: undefined };
  return scoreModelOpener(() => score as never, undefined, { openEncoder })({ ...saved, facts });
}

/** Yields the result of `method` for all rows, once for each round. */
export function* iterateStages(
  saved: SavedModel,
  rows: readonly StagedRow[],
  method: 'predict' | 'predictProba',
): Generator<unknown[], void> {
  const { trees, outputs } = saved.facts as TreesMetadata;
  for (let first = 0; first < trees; first += outputs) {
    const stage = openStage(saved, first + outputs);
    yield rows.map((row) => {
      for (let k = 0; k < outputs; k++) row.sums[k]! += row.leaves[first + k]!;
      return stage[method](row);
    });
  }
}

const listQuantileModels = (saved: SavedModel) => {
  const model = saved as SavedModel & { readonly facts: TreesMetadata };
  return listQuantileMembers(model.facts).map((member) => extractMember(model, member));
};

/** `createRowStager` for each of several quantiles. */
export function createQuantileStager(saved: SavedModel) {
  const stagers = listQuantileModels(saved).map(createRowStager);
  return (row: { readonly x: Float32Array }, margins: StagedRow['margins']) =>
    stagers.map((stage) => stage(row, margins));
}

/** Yields the quantiles of all rows, once for each round. A level that has no more rounds keeps its predictions. */
export function* iterateQuantileStages(
  saved: SavedModel,
  rows: readonly (readonly StagedRow[])[],
): Generator<number[][], void> {
  const members = listQuantileMembers(saved.facts as TreesMetadata);
  const levels = listQuantileModels(saved).map((model, i) =>
    iterateStages(
      model,
      rows.map((row) => row[i]!),
      'predict',
    ),
  );
  let columns: unknown[][] = [];
  for (let round = maxBy(members, ({ trees }) => trees); round > 0; round--) {
    columns = levels.map((stages, i) => stages.next().value ?? columns[i]!);
    yield rows.map((_, row) =>
      orderQuantiles(
        members,
        columns.map((column) => column[row] as number),
      ),
    );
  }
}
