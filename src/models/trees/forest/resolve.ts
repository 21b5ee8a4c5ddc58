// The rules and trials of forests (docs/reference/rules.md). Out-of-bag rows are their validation set.
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countClassRows } from '../../core/prepare/label-values.ts';
import { countWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
import { runTrial } from '../../core/settings/trial.ts';
import type { Score } from '../../core/settings/winner.ts';
import { hasEndedEarly } from '../../core/train/run.ts';
import { countDrawnRows } from './leaf-size.ts';
import type { TreeShape } from './options.ts';
import { evaluateAllOutOfBag, type OutOfBag } from './out-of-bag.ts';
import { prepareForest, type ForestGrower, type ForestRequest } from './train.ts';

/** Above `tuningMinTrees` trees, small trial forests are grown first: `trialTrees` trees on at most `maxTrialRows` rows. */
export const [tuningMinTrees, maxTrialRows] = [30, 10_000];
const trialTrees = 12;
/** The factor by which the leaves grow while a forest loses to the baseline. */
const leafGrowth = 4;

/** Applies each change to the best shape so far. Returns the changes that have lowered the out-of-bag error. */
async function tuneShape(
  session: Session,
  { data, options, grow }: ForestGrower,
  { usual, changes }: { usual: TreeShape; changes: readonly Partial<TreeShape>[] },
): Promise<Partial<TreeShape>> {
  const sample = data.rows > maxTrialRows && { draws: Math.min(options.draws, maxTrialRows) };
  const { best } = await runTrial<Partial<TreeShape>, Score>(session, {
    name: 'forest-shape',
    *candidates(standings) {
      for (const change of [{}, ...changes]) yield { ...standings.best?.candidate, ...change };
    },
    async score(own, change) {
      const limits = { ...sample, trees: trialTrees };
      const { grown, bags } = await grow(own, { ...usual, ...change }, limits);
      let loss = 0;
      for (const [t, target] of grown.entries()) {
        const scale = options.several?.scales[t] ?? 1;
        loss += (await evaluateAllOutOfBag(session, [target], bags)).error / scale ** 2;
      }
      return { loss, rows: maxTrialRows };
    },
    // A small table cannot prove a gain, and its forest takes seconds either way.
    isCostly: ({ maxFeatures }) => maxFeatures === 'all' && sample !== false,
    checkpointKey: (index) => ({ name: `forest-shape ${index}`, isInSeries: !sample }),
  });
  return best?.candidate ?? {};
}

/** True if a forest's out-of-bag squared error, or log loss, is above that of the mean or the class shares. */
async function losesToBaseline(
  { host: { arena }, world }: Session,
  data: Samples,
  { metrics: { outOfBagR2 = 0, outOfBagLogLoss } }: OutOfBag,
): Promise<boolean> {
  if (outOfBagLogLoss === undefined) return outOfBagR2 < 0;
  const counts = await countClassRows(data, { arena, world }, countWeights(arena, data));
  const shares = counts.filter((count) => count > 0).map((count) => count / weightOf(data));
  return outOfBagLogLoss > -sumBy(shares, (share) => share * Math.log(share));
}

/** Grows whole forests with ever larger leaves, until one beats the baseline. That one becomes the model. */
async function growUntilUseful(session: Session, { data, grow }: ForestGrower, shape: TreeShape) {
  const mark = session.host.arena.mark();
  for (let minSamplesLeaf = shape.minSamplesLeaf!; ; minSamplesLeaf *= leafGrowth) {
    const forest = await grow(session, { ...shape, minSamplesLeaf });
    const isLast = 2 * leafGrowth * Math.fround(forest.options.minWeight) > data.rows;
    if (isLast || (await hasEndedEarly(session))) return { forest, minSamplesLeaf };
    const outOfBag = await evaluateAllOutOfBag(session, forest.grown, forest.bags);
    if (!(await losesToBaseline(session, data, outOfBag)))
      return { forest, minSamplesLeaf, outOfBag };
    session.host.arena.release(mark);
  }
}

export async function resolveForest(
  session: Session,
  request: ForestRequest,
  resolver: Resolver<TreeShape>,
) {
  const [{ data, options, from }, { fixed }] = [request, resolver];
  const grower = await prepareForest(session, request);
  const [{ isNumber }, { columns, draws, trees }] = [grower, grower.options];
  const isRandom = options.splitter === 'random';
  const third = Math.max(1, Math.round(columns.length / 3));
  const { maxFeatures } = resolver.applyRule('forest-features', {
    maxFeatures: isNumber ? (isRandom ? 'all' : third) : 'sqrt',
  });
  if (draws === 0) return { grower };
  const { minSamplesLeaf } = resolver.applyRule('forest-leaf', {
    minSamplesLeaf: (isNumber ? 5 : 1) * countDrawnRows(data, options),
  });
  if (isRandom || trees <= tuningMinTrees || from !== undefined) return { grower };
  const [usual, isLeafOpen] = [{ maxFeatures, minSamplesLeaf }, !('minSamplesLeaf' in fixed)];
  const changes = [
    ...(isLeafOpen ? [{ minSamplesLeaf: 2 * countDrawnRows(data, options) }] : []),
    ...('maxFeatures' in fixed ? [] : [{ maxFeatures: 'all' } as const]),
  ];
  const isTuned = isNumber && changes.length > 0;
  const winner = isTuned ? await tuneShape(session, grower, { usual, changes }) : {};
  resolver.acceptTrial('forest-shape', winner);
  if (!isLeafOpen || options.classWeight !== 'none' || data.targets) return { grower };
  const shape = { ...usual, ...winner };
  const useful = await growUntilUseful(session, grower, shape);
  if (useful.minSamplesLeaf !== shape.minSamplesLeaf)
    resolver.applyRule('forest-baseline', { minSamplesLeaf: useful.minSamplesLeaf });
  return { grower, ...useful };
}
