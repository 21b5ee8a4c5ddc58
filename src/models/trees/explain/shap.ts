// SHAP values of trees: feeds tiles of rows to the kernels of assembly/trees/shap.ts. Rows do not affect each other,
// so a row's values are bit-identical in any batch and on any thread.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import { shap_add, shapWorkBytes, TILE_ROWS } from '../../../engine/memory/bindings/trees/shap.ts';
import { buildRowIndex, storageCode } from '../../core/parallel/rows.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { Session } from '../../core/model.ts';
import { runLocal } from '../../core/train/run.ts';
import { allocateArray, callKernel, f64, i32 } from '../../core/solver/buffers.ts';
import { defineState, Solver } from '../../core/solver/solver.ts';
import type { Field } from '../../explain/fields.ts';
import { storeDenseRow } from '../../explain/sample.ts';
import { createRowExtender, extendShape, type RowEncodings } from '../target-encoding/rows.ts';
import { getQuadratureRule } from './quadrature.ts';
import { createScoreTransform, type ExplainedScore } from './score-transform.ts';
import type { TreeSummary } from './trees.ts';

type ShapOptions = Pick<TreeSummary, 'trees' | 'means' | 'offset'> &
  ReturnType<typeof mapColumns> & {
    readonly score: ExplainedScore;
    readonly encodings: RowEncodings | undefined;
  };

/** Writes the kernels' table `columns`. A row gets one SHAP value for each of `fields`. */
export function mapColumns(
  host: KernelContext,
  { columns, inputs }: TreeSummary,
  fields: readonly Field[],
) {
  const table = allocateArray(host, i32(3 * columns)).fill(-1);
  fields.forEach((field, output) => {
    for (const column of field.columns) table[3 * column + 2] = output;
  });
  inputs.forEach(({ column, feature }, input) => {
    table[3 * column] = input;
    if (table[3 * feature + 1]! < 0) table[3 * feature + 1] = input;
    table[3 * column + 1] = table[3 * feature + 1]!;
    table[3 * column + 2] = table[3 * feature + 2]!;
  });
  return { columns: table.byteOffset, inputs: inputs.length, width: fields.length };
}

/** Returns a function that writes the SHAP values of up to `TILE_ROWS` rows of `data` to the address `values`. */
function createTileExplainer(
  ctx: KernelContext & { poll?(): void },
  options: ShapOptions,
  data: Samples,
) {
  const { arena, kernels } = ctx;
  const { trees, means, encodings, columns, inputs, width } = options;
  const transform = createScoreTransform(options.score);
  const { storage, scale, columns: d } = extendShape(arena, data, encodings);
  const extend = createRowExtender(arena, data, { encodings, maxRows: TILE_ROWS });
  const tile = arena.allocate(4 * TILE_ROWS * inputs);
  const gathering = { storage: storageCode[storage], d, scale, inputs, columns, tile };
  const lastSplits = allocateArray(ctx, i32(inputs)).fill(0).byteOffset;
  const maxHeight = trees.reduce((max, { height }) => Math.max(max, height), 0);
  const work = arena.allocate(shapWorkBytes(maxHeight));
  const rule = allocateArray(ctx, f64(8));
  const factors = allocateArray(ctx, f64(means.length * TILE_ROWS));
  const locateFactors = (tree: number) =>
    factors.byteOffset + 8 * TILE_ROWS * (tree % means.length);

  /** Sums each row's scores, and replaces them by their factors in the explained score. */
  function computeFactors(count: number): void {
    factors.fill(options.offset);
    trees.forEach(({ tree, words, numbers }, t) =>
      kernels.shap_score(count, tree, words, numbers, columns, tile, locateFactors(t)),
    );
    for (let row = 0; row < count; row++) {
      const scores = means.map((_, k) => factors[k * TILE_ROWS + row]!);
      transform.factors(means, scores).forEach((x, k) => (factors[k * TILE_ROWS + row] = x));
    }
  }

  return ({
    count,
    directory,
    values,
  }: Readonly<Record<'count' | 'directory' | 'values', number>>) => {
    const extended = extend({ first: 0, last: count, directory });
    callKernel(ctx, 'shap_gather', { count, directory: extended }, gathering);
    computeFactors(count);
    arena.wipe(values, 8 * count * width);
    trees.forEach(({ tree, words, numbers, height }, t) => {
      for (const terms of getQuadratureRule(Math.min(height, inputs))) {
        ctx.poll?.();
        rule.set(terms);
        shap_add(kernels, {
          count,
          width,
          tree,
          words,
          numbers,
          columns,
          tile,
          rule: rule.byteOffset,
          factors: locateFactors(t),
          lastSplits,
          values,
          work,
        });
      }
    });
  };
}

const solver = new Solver({
  name: 'trees-shap',
  shape: ({ options: { width } }: Setup<ShapOptions>) => ({ width }),
  buffers: () => ({}),
  perRow: ({ width }) => ({ values: f64(width) }),
  chunkRows: () => TILE_ROWS,
  workBytes: () => 0,
});

const getTileExplainer = defineState((ctx: typeof solver.DirectWorker) =>
  createTileExplainer(ctx, ctx.options, ctx.data),
);

export const treesShap = solver.localProgram((ctx, { scan }) => scan(getTileExplainer(ctx)));

/** Single-thread cost in ns of a row at a node. */
const nodeNs = 4;

/** The SHAP values of all rows, computed on the workers. The result is a view of the arena. */
export async function computeShap(
  session: Session,
  options: ShapOptions,
  data: Samples,
): Promise<Float64Array> {
  const stepNs = nodeNs * data.rows * options.trees.reduce((sum, { count }) => sum + count, 0);
  const partitions = session.host.threads;
  const run = await runLocal(session, treesShap, { data, options, stepNs, partitions });
  return run.buffers.values;
}

/** The SHAP values of one dense row, computed on the calling thread. */
export function computeRowShap(
  host: Session['host'],
  options: ShapOptions,
  row: Float32Array,
): Float64Array {
  const { arena } = host;
  const mark = arena.mark();
  const data = storeDenseRow(host, row);
  const directory = buildRowIndex(host, data, { first: 0, last: 1 }).at;
  const values = allocateArray(host, f64(options.width));
  createTileExplainer(host, options, data)({ count: 1, directory, values: values.byteOffset });
  const copy = values.slice();
  arena.release(mark);
  return copy;
}
