// --intercept-scaling s: liblinear's regularized intercept. The rows get a last column of value s, and the intercept is
// s times its weight.
import { upTo } from '../../../base/lists.ts';
import { msg } from '../../../base/message.ts';
import type { SampleBlock, Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { countOutputs, type Problem, type Solution } from '../solvers/problem.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps, toSteps, type Steps } from '../../../base/steps.ts';

/** Kernels may read a vector beyond the last value. */
function allocateZeros(arena: Arena, cells: number): number {
  const at = arena.allocate(cells * 4 + 64);
  arena.wipe(at, cells * 4 + 64);
  return at;
}

function extendSparse(
  arena: Arena,
  { columns, scale }: Samples,
  block: SampleBlock,
  constant: number,
): SampleBlock {
  const nonzeros = block.nonzeros + block.rows;
  const rowStart = allocateZeros(arena, block.rows + 1);
  const [index, value] = [allocateZeros(arena, nonzeros), allocateZeros(arena, nonzeros)];
  const { i32, f32 } = arena;
  for (let row = 0, to = 0; row < block.rows; row++) {
    const start = block.rowStart / 4 + row;
    for (let from = i32[start]!; from < i32[start + 1]!; from++, to++) {
      i32[index / 4 + to] = i32[block.index / 4 + from]!;
      f32[value / 4 + to] = f32[block.value / 4 + from]! * scale;
    }
    i32[index / 4 + to] = columns;
    f32[value / 4 + to] = constant;
    i32[rowStart / 4 + row + 1] = ++to;
  }
  return { ...block, nonzeros, rowStart, index, value };
}

function* extendDense(
  arena: Arena,
  data: Samples,
  block: SampleBlock,
  constant: number,
): Steps<SampleBlock> {
  const { columns, scale } = data;
  const stride = align(columns + 1, 4);
  const x = allocateZeros(arena, block.rows * stride);
  const { f32, [data.storage as 'u8' | 'f32']: cells } = arena;
  yield* forEachInSteps(block.rows, stride, (row) => {
    const [from, to] = [
      block.x / cells.BYTES_PER_ELEMENT + row * data.stride,
      x / 4 + row * stride,
    ];
    for (let j = 0; j < columns; j++) f32[to + j] = cells[from + j]! * scale;
    f32[to + columns] = constant;
  });
  return { ...block, x };
}

/** A copy of rows in memory, with a constant last column. */
function* appendConstant(
  arena: Arena,
  { schema: _, ...data }: Samples,
  constant: number,
): Steps<Samples> {
  const [isSparse, columns] = [data.storage === 'csr', data.columns + 1];
  const blocks: SampleBlock[] = [];
  for (const block of data.blocks)
    blocks.push(
      isSparse
        ? yield* toSteps(extendSparse(arena, data, block, constant))
        : yield* extendDense(arena, data, block, constant),
    );
  return {
    ...data,
    ...(isSparse
      ? { nonzeros: data.nonzeros + data.rows }
      : { storage: 'f32', stride: align(columns, 4) }),
    columns,
    scale: 1,
    columnNames: [],
    blocks,
  };
}

type Options = { readonly fitIntercept: boolean; readonly interceptScaling: number | undefined };

export const hasInterceptColumn = ({ fitIntercept, interceptScaling }: Options): boolean =>
  fitIntercept && interceptScaling !== undefined;

/** The reason that `mustNotSpill` gives. */
export const interceptColumnInMemory = msg`--intercept-scaling keeps rows`;

export function estimateInterceptColumnBytes(
  { storage, rows, columns, nonzeros }: Samples,
  options: Options,
): number {
  if (!hasInterceptColumn(options)) return 0;
  return storage === 'csr' ? 8 * nonzeros + 12 * rows : 4 * rows * align(columns + 1, 4);
}

/** Solves on the extended rows. The weights of the new column lie where a `Solution` has its intercepts. */
export async function solveWithInterceptColumn<Result extends Solution>(
  arena: Arena,
  { data, problem, scaling }: { data: Samples; problem: Problem; scaling: number },
  solve: (data: Samples, problem: Problem) => Promise<Result>,
): Promise<Result> {
  const { outputs } = countOutputs(data, problem.loss);
  const cells = data.columns * outputs;
  const join = ({ weights, intercept }: InitialWeights): InitialWeights => {
    const at = allocateZeros(arena, cells + outputs);
    arena.copy(at, weights, cells * 4);
    for (const k of upTo(intercept && outputs))
      arena.f32[at / 4 + cells + k] = arena.f32[intercept / 4 + k]! / scaling;
    return { weights: at, intercept: 0 };
  };
  const solution = await solve(
    await runCooperatively(appendConstant(arena, data, scaling), undefined),
    {
      ...problem,
      fitIntercept: false,
      ...(problem.from && { from: join(problem.from) }),
    },
  );
  for (const k of upTo(outputs)) arena.f32[solution.at / 4 + cells + k]! *= scaling;
  return solution;
}
