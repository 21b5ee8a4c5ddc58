// Creates a sparse pattern, runs a reduce-scatter and an all-gather once a clock, and compares the results with values
// that it computes itself. A wrong element ends the run with an error.
import { upTo } from '../../src/base/lists.ts';
import { splitRange, type Range } from '../../src/base/ranges.ts';
import { listRoots } from '../../src/engine/collectives/reduction-tree.ts';
import { isInGroup, sparseScratchBytes } from '../../src/engine/collectives/sparse-operations.ts';
import type { SparsePart, SparsePattern } from '../../src/engine/collectives/sparse-operations.ts';
import { defineProgram, type PushContext } from '../../src/engine/program/program.ts';
import { stepwise } from '../../src/engine/program/steps.ts';

export type SparseOptions = {
  readonly length: number;
  /** Further elements, which no partition uses. */
  readonly unused?: number;
  /** Clocks with transfers. */
  readonly clocks: number;
  /** Which elements a partition uses: random ones, all, or those that no other uses. */
  readonly uses: 'some' | 'all' | 'own';
  readonly width?: number;
  /** After the first transfer, the groups of this stride take turns. */
  readonly stride?: number;
  readonly precision?: 'f32' | 'f64';
  /** The partitions of a worker's largest nodes share their vectors. */
  readonly hasNodes?: boolean;
  readonly mistake?: 'node' | 'index' | 'lists' | 'early' | 'group' | 'vector' | 'addresses';
};
/** A partition's elements, the address of their positions, and those of two vectors over the owned elements. */
type Local = {
  readonly node: Range;
  readonly elements: readonly number[];
  positions: number;
  sums: number;
  from: number;
};
type State = { pattern?: SparsePattern; readonly locals: Local[] };
type Context = PushContext<SparseOptions, State>;

function isUsed(
  { options, partitions }: Pick<Context, 'options' | 'partitions'>,
  partition: number,
  element: number,
): boolean {
  if (options.uses === 'own') return element % partitions === partition;
  const hash = Math.imul(element + 1, 0x9e3779b1) ^ Math.imul(partition + 1, 0x85ebca6b);
  return options.uses === 'all' || (Math.imul(hash, 0x7feb352d) >>> 8) % (1 + (element % 40)) === 0;
}

/** Magnitudes differ so much that a sum in another order has other bits. */
const computeTerm = (partition: number, clock: number, cell: number): number =>
  (1 << ((partition * 5 + cell) % 29)) / (1 + cell + 7 * partition + clock);
const computeValue = (clock: number, cell: number): number => clock + cell / 3;

/** What the transfers of a clock do. A group's sum is halved and added to 1. */
function describeClock({ options: { stride, precision = 'f64' } }: Context, clock: number) {
  const group = stride === undefined || clock === 1 ? undefined : { first: clock % stride, stride };
  const round = precision === 'f32' ? Math.fround : (value: number) => value;
  return { group, precision, round, vector: clock % 2, factor: group && 0.5 };
}

/** The sum over the partitions `within`, at a clock. */
function sumInTreeOrder(
  ctx: Context,
  term: { readonly cell: number; readonly clock: number; readonly within: Range },
  parts = 1,
  part = 0,
): number {
  const { cell, clock, within } = term;
  const { group, round } = describeClock(ctx, clock);
  const { first, last } = splitRange(ctx.partitions, parts, part);
  if (Math.max(first, within.first) >= Math.min(last, within.last)) return 0;
  if (last - first > 1) {
    const [left, right] = [0, 1].map((i) => sumInTreeOrder(ctx, term, 2 * parts, 2 * part + i));
    return round(left! + right!);
  }
  const element = Math.floor(cell / (ctx.options.width ?? 1));
  const adds = isInGroup(group, first) && isUsed(ctx, first, element);
  return adds ? round(computeTerm(first, clock, cell)) : 0;
}

/** Calls `visit` with each cell of the listed elements: its index in the whole vector, and in the local one. */
function forEachCell(
  { options: { width = 1 } }: Context,
  elements: ArrayLike<number>,
  findPosition: (i: number) => number,
  visit: (cell: number, local: number) => void,
): void {
  for (let i = 0; i < elements.length; i++) {
    for (let k = 0; k < width; k++) visit(elements[i]! * width + k, findPosition(i) * width + k);
  }
}
type Visit = Parameters<typeof forEachCell>[3];
const forEachOwned = (ctx: Context, { ownedIndices: at, owned }: SparsePart, visit: Visit) =>
  forEachCell(ctx, ctx.arena.i32.subarray(at / 4, at / 4 + owned), (i) => i, visit);
const forEachUsed = (ctx: Context, { elements, positions }: Local, visit: Visit) =>
  forEachCell(ctx, elements, (i) => ctx.arena.i32[positions / 4 + i]!, visit);

function expect(what: string, found: number | undefined, expected: number): void {
  if (found !== expected) throw new Error(`${what} is ${found}, not ${expected}`);
}

function checkResults(ctx: Context, part: SparsePart, local: Local): void {
  const { f64 } = ctx.arena;
  const { group, round } = describeClock(ctx, ctx.clock - 1);
  forEachOwned(ctx, part, (cell, at) => {
    const within = { first: 0, last: ctx.partitions };
    const sum = sumInTreeOrder(ctx, { cell, clock: ctx.clock - 1, within });
    expect(`sum ${cell}`, f64[local.sums / 8 + at], group ? 1 + 0.5 * sum : sum);
  });
  expect('spare', f64[part.values / 8 + part.used * (ctx.options.width ?? 1)], -1);
  if (!isInGroup(group, part.partition)) return;
  forEachUsed(ctx, local, (cell, at) =>
    expect(`value ${cell}`, f64[part.values / 8 + at], round(computeValue(ctx.clock - 1, cell))),
  );
}

function markNode(ctx: Context, { first, last }: Range) {
  const { length, unused = 0 } = ctx.options;
  const bytes = sparseScratchBytes(length + unused, 1);
  const marks = ctx.array('u8', bytes * (last - first));
  for (let p = first; p < last; p++) {
    for (const i of upTo(length))
      marks[(p - first) * bytes + (i >> 3)]! |= Number(isUsed(ctx, p, i)) << (i & 7);
  }
  return { first, last, marks: marks.byteOffset };
}

function requestPattern(ctx: Context): void {
  const { arena, options, state } = ctx;
  const { length, width = 1, stride = 0, hasNodes, mistake } = options;
  const own = splitRange(ctx.partitions, ctx.workers, ctx.worker);
  const listPartitions = ({ first, last }: Range) => upTo(last - first).map((i) => first + i);
  const nodes = hasNodes
    ? listRoots(ctx.partitions, own)
    : listPartitions(own).map((first) => ({ first, last: first + 1 }));
  const indices = nodes.map((node) => {
    const used = upTo(length)
      .reverse()
      .filter((i) => listPartitions(node).some((p) => isUsed(ctx, p, i)));
    const elements = [...used, ...used.slice(0, 3), ...(mistake === 'index' ? [length] : [])];
    const allocate = (bytes: number) => arena.allocate(elements.length * bytes);
    const positions = allocate(4);
    arena.i32.set(elements, positions / 4);
    for (let p = node.first; p < node.last; p++) {
      const [sums, from] = [allocate(8 * width), allocate(8 * width)];
      state.locals.push({ node, elements, positions, sums, from });
    }
    return { at: positions, count: elements.length };
  });
  state.pattern = ctx.createSparsePattern({
    length: length + (options.unused ?? 0),
    indices: indices.slice(mistake === 'lists' ? 1 : 0),
    ...(hasNodes && {
      nodes: (mistake === 'node' ? [{ first: 1, last: 3 }] : nodes).map((node) =>
        markNode(ctx, node),
      ),
    }),
    width,
    vectors: 2,
    spare: 1,
    groups: Array.from({ length: stride }, (_, residue) => ({ first: residue, stride })),
  });
  if (mistake === 'early') ctx.sparseAllGather({ pattern: state.pattern, from: [] });
}

function requestTransfers(ctx: Context, pattern: SparsePattern): void {
  const { arena, clock, options } = ctx;
  const { locals } = ctx.state;
  const { group, precision, vector, factor } = describeClock(ctx, clock);
  pattern.parts.forEach((part, i) => {
    const terms = (part.terms + vector * part.termStride) / 8;
    const local = locals[i]!;
    arena.f64[part.values / 8 + part.used * (options.width ?? 1)] = -1;
    const isAlone = local.node.last - local.node.first === 1;
    forEachUsed(ctx, local, (cell, at) => {
      arena.f64[terms + at] = isAlone
        ? computeTerm(part.partition, clock, cell)
        : sumInTreeOrder(ctx, { cell, clock, within: local.node });
    });
    forEachOwned(ctx, part, (cell, at) => {
      arena.f64[local.sums / 8 + at] = 1;
      arena.f64[local.from / 8 + at] = computeValue(clock, cell);
    });
  });
  const { mistake } = options;
  const transfer = {
    pattern,
    precision,
    group: mistake === 'group' ? { first: 0, stride: 9 } : group,
  };
  const into = locals.map(({ sums }) => sums).slice(mistake === 'addresses' ? 1 : 0);
  ctx.sparseReduceScatter({ ...transfer, into, factor, vector: mistake === 'vector' ? 2 : vector });
  ctx.sparseAllGather({ ...transfer, from: locals.map(({ from }) => from) });
}

export const program = defineProgram({
  name: 'sparse',
  tables: () => [],
  deltaBytes: () => 0,
  start: (): State => ({ locals: [] }),
  /** Returns the number of elements that the worker's partitions own. */
  push(ctx: Context, task: 'transfer' | 'count'): number {
    const { pattern, locals } = ctx.state;
    if (pattern === undefined) {
      requestPattern(ctx);
      return 0;
    }
    if (ctx.clock > 1) pattern.parts.forEach((part, i) => checkResults(ctx, part, locals[i]!));
    if (task === 'transfer') requestTransfers(ctx, pattern);
    return pattern.parts.reduce((sum, { owned }) => sum + owned, 0);
  },
  ...stepwise<SparseOptions, 'transfer' | 'count', number>(function* (ctx) {
    const { options, workers, partitions } = ctx;
    for (let clock = 0; clock <= options.clocks; clock++)
      yield new Array<'transfer'>(workers).fill('transfer');
    const owned = yield new Array<'count'>(workers).fill('count');
    const all = Array.from({ length: partitions }, (_, p) => p);
    const used = Array.from({ length: options.length }, (_, i) => i).filter((i) =>
      all.some((p) => isUsed(ctx, p, i)),
    );
    expect(
      'number of owned elements',
      owned.reduce((sum, count) => sum + count),
      used.length,
    );
  }),
});
