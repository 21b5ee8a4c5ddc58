// The predictions of gradient boosting after each round. Every row walks the trees once, and a stage adds its round's leaves.
import type { BaseRowModel, SavedModel } from './row-model.ts';
import { scoreModelOpener } from './samples.ts';
import { createTensorLookup } from '../store/tensors.ts';
import { createSumConverter, createTreeSummer, readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';

/** A row's running sums, in f32 as in a prediction, and the leaves that it reaches. */
export type StagedRow = {
  readonly sums: Float32Array;
  readonly leaves: Float32Array;
  readonly exposure: number | undefined;
  readonly margin: number;
};

/** Returns a function that prepares a loaded row for `iterateStages`. */
export function createRowStager(
  saved: SavedModel,
): (row: { readonly x: Float32Array }, margin: number) => StagedRow {
  const facts = saved.facts as TreesMetadata;
  const { trees, outputs, exposure = -1 } = facts;
  const values = readTreeValues(facts, createTensorLookup(saved.tensors));
  // With an output for each tree, nothing is added up. Loaded rows are already scaled.
  const listLeaves = createTreeSummer({ ...facts, outputs: trees, scale: 1 }, values);
  return ({ x }, margin) => ({
    sums: new Float32Array(outputs),
    leaves: Float32Array.from(listLeaves(x)),
    exposure: x[exposure],
    margin,
  });
}

/** The model of the first `trees` trees. Its input is a `StagedRow`. */
function openStage(saved: SavedModel, trees: number): BaseRowModel {
  const convert = createSumConverter({ ...(saved.facts as TreesMetadata), trees });
  const score = ({ sums, exposure, margin }: StagedRow) =>
    convert(Array.from(sums), exposure, margin);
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
