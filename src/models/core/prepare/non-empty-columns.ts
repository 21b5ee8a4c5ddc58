// For wide sparse data: trains only on the columns that occur in some row, renumbered 0, 1, … This shrinks the solver's
// vectors, which have one cell per column. The weights of all other columns would stay 0 anyway, and are filled in as
// zeros after training.
//
//   columns of the files   0 1 2 3 4 5 6 7        marks, a bit each, of all hosts     0 1 0 0 1 1 0 0
//   columns of the solver    0     1 2            entries of the rows are renumbered in place, and back in the end
import { maxBy } from '../../../base/lists.ts';
import { assert } from '../../../base/assert.ts';
import { splitRange } from '../../../base/ranges.ts';
import { allReduceBits, collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createBlockCopier } from '#node/engine/dataset/rows/file-blocks';
import { tensorBytes } from '../../store/tensors.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Definition } from '../model/definition.ts';
import type { Session, Tensor, TrainedModel, TrainRequest } from '../model.ts';
import type { SizeEstimate } from '../train/size-estimate.ts';
import { runLocal } from '../train/run.ts';
import { listDeclaredTensors } from '../../store/stored.ts';
import type { StateRules } from '../../store/stored-rules.ts';
import { Solver, type SolverSetup } from '../solver/solver.ts';
import { getReplayed } from '../settings/settings.ts';

/** Minimum number of columns for renumbering. Shorter vectors take hardly any memory. */
export const columnsMin = 1 << 14;
/** Renumbering is skipped at `entriesMax` or more entries per column, or if over `nonEmptyFractionMax` of the columns occur. */
const entriesMax = 8;
const nonEmptyFractionMax = 0.75;
/** Entries per kernel call, about a millisecond of work. */
const chunkEntries = 1 << 19;

/** True if the data is wide and sparse enough to have empty columns. Tables (named columns) never have any. */
const isWide = ({ storage, columns, nonzeros, columnNames }: Omit<Samples, 'blocks'>): boolean =>
  storage === 'csr' &&
  columnNames.length === 0 &&
  columns >= columnsMin &&
  nonzeros < entriesMax * columns;

/**
 * Addresses. `marks`: bitmap of the columns that occur. `before`: for each word of the bitmap, the count of 1 bits in
 * earlier words. `list`: indices of the marked columns.
 */
type Numbering = { readonly marks: number; readonly before: number; readonly list: number };
type Task = Numbering & {
  readonly kind: 'mark' | 'number' | 'restore';
  /** Weights that are copied from the solver's columns to the original columns: `width` f32 for each column. */
  readonly weights?: readonly {
    readonly from: number;
    readonly to: number;
    readonly width: number;
  }[];
};

const solver = new Solver({
  name: 'occurring-columns',
  shape: ({ data }: SolverSetup<Task>) => ({ words: countBitmapWords(data.columns) }),
  buffers: () => ({}),
  workBytes: () => 0,
});
type Worker = typeof solver.DirectWorker;

/** Yields a partition's entries in chunks, as [count, address of the column indices]. Loads spilled blocks. */
function* iterateEntries(ctx: Worker, partition: number) {
  const { data } = ctx;
  const { blocks, spill } = data;
  const copier = spill && createBlockCopier(ctx, data, spill);
  const bytes = copier ? Math.max(0, maxBy(blocks.map(copier.copiedBytes))) : 0;
  const buffer = bytes > 0 ? ctx.array('u8', bytes).byteOffset : 0;
  for (let b = partition; b < blocks.length; b += ctx.partitions) {
    const [block] = copier ? copier.copy([blocks[b]!], buffer) : [blocks[b]!];
    const { index, rowStart, nonzeros } = block!;
    // In a block that several hosts share, the entries of lower ranks come first.
    const at = index + ctx.arena.i32[rowStart / 4]! * 4;
    for (let done = 0; done < nonzeros; done += chunkEntries) {
      ctx.poll();
      yield [Math.min(chunkEntries, nonzeros - done), at + done * 4] as const;
    }
  }
}

/** Fills this partition's share of `list`. */
function listColumns({ arena, kernels, shape, options, partitions }: Worker, partition: number) {
  const { marks, before, list } = options;
  const { first, last } = splitRange(shape.words, partitions, partition);
  const out = list + arena.i32[before / 4 + first]! * 4;
  kernels.occurring_list(last - first, first * 32, marks + first * 4, out);
}

/** Scatters this partition's share of the weights to the original columns. Columns that do not occur get zeros. */
function widen(ctx: Worker, partition: number): void {
  const { arena, kernels, options, partitions } = ctx;
  const { before, list, weights = [] } = options;
  const { columns } = ctx.data;
  const words = splitRange(ctx.shape.words, partitions, partition);
  const [first, last] = [words.first, words.last].map((word) => arena.i32[before / 4 + word]!);
  for (const { from, to, width } of weights) {
    const [begin, end] = [words.first * 32, Math.min(columns, words.last * 32)];
    arena.clear(to + begin * width * 4, (end - begin) * width * 4);
    const source = from + first! * width * 4;
    kernels.rows_set(last! - first!, width, width * 4, list + first! * 4, source, to);
  }
}

export const nonEmptyColumnsProgram = solver.localProgram((ctx, { index: partition }) => {
  const { kernels, options } = ctx;
  const { kind, marks, before, list } = options;
  if (kind === 'number') listColumns(ctx, partition);
  if (kind === 'restore') widen(ctx, partition);
  if (kind !== 'mark' && ctx.data.spill !== undefined) return;
  for (const [count, index] of iterateEntries(ctx, partition)) {
    if (kind === 'mark') kernels.occurring_mark(count, index, marks);
    else if (kind === 'number') kernels.occurring_number(count, index, marks, before);
    else kernels.i32_remap(count, list, index, index);
  }
});

const countBitmapWords = (columns: number): number => Math.ceil(columns / 32);

const endAddress = (tensor: Tensor): number => align(tensor.at + tensorBytes(tensor), 16);

/** Finds the model's tensors that have one row per column, and maps their names to their row lengths. */
function findPerColumnWidths(state: (stored: StateRules) => void, facts: object) {
  const [one, two] = [1, 2].map((features) =>
    listDeclaredTensors(state, { ...facts, features }, {}),
  );
  return new Map(
    one!.flatMap(({ name, shape: [rows, ...rest] }, i) =>
      rows === two![i]!.shape[0] ? [] : [[name, rest.reduce((all, size) => all * size, 1)]],
    ),
  );
}

/**
 * Renumbers the columns that occur on any host, or have a nonzero weight in the warm-start model. Returns undefined if
 * more than `nonEmptyFractionMax` of the columns qualify.
 */
async function renumberColumns(
  session: Session,
  { data, from }: Pick<TrainRequest<Samples>, 'data' | 'from'>,
  state: (stored: StateRules) => void,
): Promise<(Numbering & { readonly count: number }) | undefined> {
  const { host, world } = session;
  const { arena, kernels } = host;
  const words = countBitmapWords(data.columns);
  const [marks, before] = [arena.allocate(words * 4), arena.allocate((words + 1) * 4)];
  await collective(world, 'columns', async (comm) => {
    arena.clear(marks, words * 4);
    await runLocal(session, nonEmptyColumnsProgram, {
      data,
      options: { kind: 'mark', marks, before, list: 0 } satisfies Task,
    });
    await allReduceBits(world, comm, arena.u8.subarray(marks, marks + words * 4));
  });
  const widths = from ? findPerColumnWidths(state, from.facts) : new Map<string, number>();
  for (const { name, at } of from?.tensors ?? []) {
    const width = widths.get(name);
    if (width !== undefined) kernels.occurring_weighed(data.columns, width, at, marks);
  }
  const count = kernels.occurring_count(words, marks, before);
  arena.i32[before / 4 + words] = count;
  if (count > nonEmptyFractionMax * data.columns) return undefined;
  return { marks, before, list: arena.allocate(count * 4), count };
}

/** The warm-start model, reduced to the columns that occur. */
function narrowModel(
  { host }: Session,
  from: TrainedModel,
  { count, list, widths }: Numbering & { count: number; widths: ReadonlyMap<string, number> },
): TrainedModel {
  const narrow = (tensor: Tensor): Tensor => {
    const width = widths.get(tensor.name);
    if (width === undefined) return tensor;
    const at = host.arena.allocate(count * width * 4);
    host.kernels.rows_pack(0, count, width, width * 4, list, tensor.at, at);
    return { ...tensor, shape: [count, ...tensor.shape.slice(1)], at };
  };
  return { ...from, facts: { ...from.facts, features: count }, tensors: from.tensors.map(narrow) };
}

/** Trains on only the columns that occur, unless `perColumn.keepsAll` returns true. */
export function withNonEmptyColumns(model: Definition): Definition {
  const { state, perColumn, needs } = model;
  const train: Definition['train'] = async (session, request) => {
    const { data, from } = request;
    const keepsAllColumns =
      getReplayed(request, 'dropsEmptyColumns') === false || perColumn?.keepsAll?.(request.options);
    const numbering =
      isWide(data) && !keepsAllColumns ? await renumberColumns(session, request, state) : undefined;
    if (numbering === undefined) return model.train(session, request);
    const { count, ...addresses } = numbering;
    const { arena } = session.host;
    const renumber = (task: Pick<Task, 'kind' | 'weights'>) =>
      runLocal(session, nonEmptyColumnsProgram, {
        data,
        options: { ...addresses, ...task } satisfies Task,
      });
    await renumber({ kind: 'number' });
    const mark = arena.mark();
    const fitResult = await model
      .train(session, {
        ...request,
        data: {
          ...data,
          columns: count,
          allColumns: data.columns,
          ...(data.spill && { spill: { ...data.spill, numbered: addresses } }),
        },
        ...(from && {
          from: narrowModel(session, from, {
            ...numbering,
            widths: findPerColumnWidths(state, from.facts),
          }),
        }),
      })
      .catch(async (thrown: unknown) => {
        // Restores the column indices after a failure, too: the caller may use the rows again.
        await renumber({ kind: 'restore' }).catch(() => undefined);
        throw thrown;
      });
    assert(fitResult.evaluate === undefined, 'these models know their metrics at once');
    const fitted = fitResult.tensors as Readonly<Record<string, number>>;
    const facts = { ...data, ...fitResult.facts };
    // The wide weights reuse the memory of the solver's vectors.
    const ends = listDeclaredTensors(state, { ...facts, features: count }, fitted).map(endAddress);
    arena.release(Math.max(mark, maxBy(ends)));
    const widths = findPerColumnWidths(state, facts);
    const weights = [...widths].map(([name, width]) => {
      return { name, width, from: fitted[name]!, to: arena.allocate(data.columns * width * 4) };
    });
    await renumber({ kind: 'restore', weights });
    const wide = Object.fromEntries(weights.map(({ name, to }) => [name, to]));
    return { ...fitResult, tensors: { ...fitted, ...wide } };
  };
  return { ...model, train, ...(needs && { needs: withNonEmptyEstimate(needs) }) };
}

/**
 * Wraps the memory estimate of a model that trains on non-empty columns. Their count is estimated as if the entries fell into
 * random columns; skewed data has fewer. If the estimate is too low, the host fills up and asks for more processes.
 */
function withNonEmptyEstimate<Values>(
  estimate: (sizes: SizeEstimate, options: Values) => number,
): typeof estimate {
  return (sizes, options) => {
    const { data, hosts = 1 } = sizes;
    const nonzeros = data.nonzeros * hosts;
    if (!isWide({ ...data, nonzeros })) return estimate(sizes, options);
    const columns = Math.ceil(-data.columns * Math.expm1(-nonzeros / data.columns));
    if (columns > nonEmptyFractionMax * data.columns) return estimate(sizes, options);
    const numbering = data.columns / 4 + 4 * columns;
    const weights = 4 * data.columns * Math.max(1, data.classes.length);
    return numbering + weights + estimate({ ...sizes, data: { ...data, columns } }, options);
  };
}
