// Embeds the connected components of UMAP's graph spectrally, on the workers of a host. All workers share the products of a
// large component, and claim the other components whole. A row's arithmetic is the same either way.
import type { Range } from '../../base/ranges.ts';
import { countBusyWorkers } from '../../base/threads.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { allocateCleared, type Arena } from '../../engine/memory/arena.ts';
import {
  umap_degrees,
  umap_multiply,
  umap_normalize,
} from '../../engine/memory/bindings/models/umap-spectral.ts';
import { defineProgram, type Context, type PushContext } from '../../engine/program/program.ts';
import { stepwise } from '../../engine/program/steps.ts';
import { ranges } from '../../engine/scheduler/rotation.ts';
import type { Session } from '../core/model.ts';
import { runLocal } from '../core/train/run.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';
import {
  countBlockColumns,
  createWorkspace,
  findEigenvectors,
  type Product,
  type Workspace,
} from './spectral.ts';

type Options = FuzzyGraph &
  Readonly<Record<'dimensions' | 'rowCost' | 'scales' | 'entries' | 'start' | 'spare', number>> & {
    /** The number of components. */
    readonly count: number;
    /** Address of the number of claimed components. A record for each follows, the largest first. */
    readonly queue: number;
  };
/** A record has the address of the component's rows, their number, and the address of the block with its result. */
const [ROWS, COUNT, RESULT, recordWords] = [0, 1, 2, 3];

type Work =
  | (Range & { readonly kind: 'degrees' | 'normalize' })
  | (Range & Product & { readonly kind: 'multiply'; readonly component: number })
  | { readonly kind: 'embed' };
type Worker = PushContext<Options, Workspace>;

/** The products of a round, and the rounds of a component, roughly. */
const [roundProducts, typicalRounds] = [25, 10];

const viewRecord = ({ u32 }: Arena, queue: number, component: number) =>
  u32.subarray(queue / 4 + 1 + component * recordWords).subarray(0, recordWords);

function viewRows({ arena, options }: Context<Options>, component: number): Int32Array {
  const record = viewRecord(arena, options.queue, component);
  return arena.i32.subarray(record[ROWS]! / 4).subarray(0, record[COUNT]);
}

function* embedComponent(ctx: Context<Options>, workspace: Workspace, component: number) {
  const [{ arena, options }, rows] = [ctx, viewRows(ctx, component)];
  const { start, spare, scales, queue } = options;
  // The trivial eigenvector is known.
  for (const row of rows)
    arena.f32[start / 4 + row * workspace.width] = 1 / arena.f32[scales / 4 + row]!;
  const block = yield* findEigenvectors({ ...workspace, rows, blocks: [start, spare] });
  viewRecord(arena, queue, component)[RESULT] = block;
}

function multiply({ kernels, options, state }: Worker, list: Int32Array, product: Product): void {
  const [{ starts, tails, entries }, { scale, shift, keep, X, Z }, { width }] = [
    options,
    product,
    state,
  ];
  state.forEachPart(list, (count, rows) =>
    umap_multiply(kernels, {
      count,
      width,
      scale,
      shift,
      keep,
      rows,
      starts,
      tails,
      entries,
      X,
      Z,
    }),
  );
}

function push(ctx: Worker, work: Work): void {
  const { arena, kernels, options } = ctx;
  if (work.kind === 'multiply')
    multiply(ctx, viewRows(ctx, work.component).subarray(work.first, work.last), work);
  else if (work.kind === 'embed') {
    for (let next; (next = Atomics.add(arena.u32, options.queue / 4, 1)) < options.count;) {
      const rows = viewRows(ctx, next);
      for (const product of embedComponent(ctx, ctx.state, next)) multiply(ctx, rows, product);
    }
  } else
    (work.kind === 'degrees' ? umap_degrees : umap_normalize)(kernels, { ...options, ...work });
}

export const umapSpectral = defineProgram({
  name: 'umap-spectral',
  tables: () => [],
  start: (ctx) => createWorkspace(ctx, ctx.options),
  push,
  ...stepwise<Options, Work, void>(function* (ctx) {
    const { arena, options, workers } = ctx;
    for (const kind of ['degrees', 'normalize'] as const)
      yield ranges(options.rows, workers).map((range) => ({ kind, ...range }));
    const workspace = createWorkspace(ctx, options);
    let component = 0;
    for (let rowsLeft = options.rows; component < options.count; component++) {
      const { length } = viewRows(ctx, component);
      const members = countBusyWorkers(length * options.rowCost, workers);
      // Otherwise the remaining components keep more workers busy side by side.
      if (members * length <= rowsLeft) break;
      for (const product of embedComponent(ctx, workspace, component))
        yield ranges(length, members).map((range) => ({
          kind: 'multiply',
          component,
          ...range,
          ...product,
        }));
      rowsLeft -= length;
    }
    arena.u32[options.queue / 4] = component;
    yield Array.from({ length: workers }, () => ({ kind: 'embed' }));
  }),
});

type SpectralRequest = {
  readonly data: Samples;
  readonly graph: FuzzyGraph;
  readonly dimensions: number;
  /** The rows of each component, in the arena. */
  readonly components: readonly Int32Array[];
  /** Address of a block with random vectors in all columns but the first. */
  readonly start: number;
};

/** Returns the address of each component's block of eigenvectors. */
export async function embedSpectrally(
  session: Session,
  { data, graph, dimensions, components, start }: SpectralRequest,
): Promise<Map<Int32Array, number>> {
  const [{ arena }, { rows }, width] = [session.host, graph, countBlockColumns(dimensions)];
  if (components.length === 0) return new Map();
  const edges = arena.i32[graph.starts / 4 + rows]!;
  const sorted = components.toSorted((a, b) => b.length - a.length);
  const queue = arena.allocate(4 + 4 * recordWords * sorted.length);
  sorted.forEach((list, i) => viewRecord(arena, queue, i).set([list.byteOffset, list.length]));
  const options: Options = {
    ...graph,
    dimensions,
    rowCost: (edges / rows + width) * (width / 4),
    scales: arena.allocate(4 * rows),
    entries: arena.allocate(4 * edges),
    start,
    spare: allocateCleared(arena, 4 * rows * width),
    count: sorted.length,
    queue,
  };
  const stepNs = roundProducts * rows * options.rowCost;
  await runLocal(session, umapSpectral, { data, options, stepNs, steps: typicalRounds });
  return new Map(sorted.map((list, i) => [list, viewRecord(arena, queue, i)[RESULT]!]));
}
