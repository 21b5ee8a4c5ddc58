// The trees that boosting has grown, as the tensors of a model (../stored.ts). The kernel that grows a tree writes it
// to the buffer `grown`, which has a part for each class; the schedule appends the trees of a round to the model in
// their order.
import type { ScheduleContext } from '../../../engine/program/program.ts';
import type { BoostOptions, GroupContext } from './worker-group.ts';

export type ForestSizes = {
  readonly trees: number;
  readonly nodes: number;
  readonly words: number;
};

/** Largest possible numbers of trees, nodes and words. */
function maxForestSizes({ turns, outputs, leaves, first }: BoostOptions): ForestSizes {
  const trees = turns * outputs;
  return {
    trees: trees + (first?.trees ?? 0),
    nodes: trees * 2 * leaves + (first?.nodes ?? 0),
    words: trees * 8 * leaves + (first?.words ?? 0),
  };
}

/** Bytes that the trees occupy in each buffer. */
export const forestBytes = ({ trees, nodes, words }: ForestSizes) => ({
  nodes: nodes * 16,
  notes: nodes * 8,
  words: words * 4,
  starts: (trees + 1) * 8,
});

/** The i32 indices of class k's tree in `grown`: its node count and word count, then its nodes, notes and words. */
function locateGrownTree(
  { options: { leaves }, buffer }: Pick<GroupContext, 'options' | 'buffer'>,
  k: number,
) {
  const at = buffer('grown') / 4 + k * (2 + 20 * leaves);
  return { at, nodes: at + 2, notes: at + 2 + 8 * leaves, words: at + 2 + 12 * leaves };
}

export function forestBuffers(options: BoostOptions) {
  return [
    ...Object.entries(forestBytes(maxForestSizes(options))).map(([name, bytes]) => ({
      name,
      bytes,
    })),
    { name: 'grown', bytes: options.outputs * (2 + 20 * options.leaves) * 4 },
    { name: 'results', bytes: 48 },
  ];
}

type Ctx = Pick<ScheduleContext<BoostOptions, unknown>, 'arena' | 'options' | 'buffer' | 'share'>;

/** Records the next tree's node and word offsets in `starts`. */
function writeTreeStart({ arena, buffer }: Ctx, { trees, nodes, words }: ForestSizes): void {
  arena.i32.set([nodes, words], buffer('starts') / 4 + 2 * trees);
}

/** Copies the trees of the model from which training continues. */
export function beginForest(ctx: Ctx): ForestSizes {
  const { first } = ctx.options;
  if (first === undefined) return { trees: 0, nodes: 0, words: 0 };
  for (const [name, bytes] of Object.entries(forestBytes(first))) {
    const from = first.at[name]!;
    ctx.arena.copy(ctx.buffer(name), from, bytes);
  }
  const { trees, nodes, words } = first;
  return { trees, nodes, words };
}

/** Appends the trees of a round. Returns the new sizes, and whether the next round may improve the predictions. */
export function addTrees(
  ctx: Ctx,
  before: ForestSizes,
): { readonly sizes: ForestSizes; readonly grew: boolean } {
  const { i32, f32 } = ctx.arena;
  const { loss, outputs } = ctx.options;
  const to = (name: string) => ctx.buffer(name) / 4;
  let { trees, nodes, words } = before;
  let grew = false;
  for (let k = 0; k < outputs; k++) {
    const tree = locateGrownTree(ctx, k);
    const [count, used] = [i32[tree.at]!, i32[tree.at + 1]!];
    // The initial score is not exactly the quantile, so even a tree with a single leaf can improve it.
    const moves = loss.kind === 'quantile' && f32[tree.nodes + 1] !== 0;
    writeTreeStart(ctx, { trees, nodes, words });
    i32.copyWithin(to('nodes') + 4 * nodes, tree.nodes, tree.nodes + 4 * count);
    i32.copyWithin(to('notes') + 2 * nodes, tree.notes, tree.notes + 2 * count);
    i32.copyWithin(to('words') + words, tree.words, tree.words + used);
    trees += 1;
    nodes += count;
    words += used;
    grew ||= count > 1 || moves;
  }
  writeTreeStart(ctx, { trees, nodes, words });
  return { sizes: { trees, nodes, words }, grew };
}

/** Keeps the first `trees` of the new trees, and shares the model with all hosts. */
export function endForest(ctx: Ctx, trees: number): void {
  const { arena, options } = ctx;
  const all = (options.first?.trees ?? 0) + trees;
  const [nodes = 0, words = 0] = arena.i32.subarray(ctx.buffer('starts') / 4 + 2 * all);
  arena.f64.set([all, nodes, words], ctx.buffer('results') / 8);
  for (const [name, bytes] of Object.entries(forestBytes({ trees: all, nodes, words }))) {
    ctx.share(name, 0, bytes);
  }
}
