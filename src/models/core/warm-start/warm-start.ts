// The warm start of a model of samples, the same for all models: `defineModel` calls it around the training.
//
//   saved model ──▶ extended to the batch ──▶ scales completed ──▶ training ──▶ absent columns and classes restored ──▶ limited
import { findLostDigits } from '../../../data/load/rounded-formats.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findAbsentCategories } from './absent-categories.ts';
import { hasSharedLayers, type Axes, type WarmBatch } from './axes.ts';
import { extendModel, findColumnMapping, listNewClasses } from './extend-model.ts';
import {
  keepAbsentClasses,
  keepAbsentColumns,
  maskAbsentClasses,
  measureColumnUnits,
} from './keep-absent.ts';
import { fitOpenScales } from './open-scales.ts';
import { countClassRows } from '../prepare/label-values.ts';
import { computeFeatureStats } from '../prepare/feature-stats.ts';
import { readClassTotals, weightOf } from '../prepare/sample-weights.ts';
import { describeShare, findLackingClasses, type Update } from './evidence.ts';
import { limitUpdate, matchClassRates } from './limit-update.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
  ColumnFacts,
  SampleFacts,
} from '../model.ts';
import type { FeatureRanges } from '../model/facts.ts';
import type { ModelOptions } from '../options/options.ts';
import { averageWithSaved, calibrateAbsentClasses } from './shared-layers.ts';

export type WarmStart = {
  /** The fields of the training request that change. */
  readonly request: Pick<TrainRequest<Samples>, 'data' | 'from' | 'newColumns' | 'hasNewClasses'> &
    Pick<Update, 'lacksClasses'>;
  /** Set if the update needs no training on the batch. */
  readonly outcome?: TrainOutcome;
  /** Restores what the batch lacks, limits the update, and carries over the saved metadata that is still valid.
   * `ownShare`: the share of the update that the model's own training has kept. */
  finish(trained: TrainedModel, ownShare?: number): ReturnType<typeof limitUpdate>;
};

/** Widens the saved range of each column to that of the batch. Ranges tell `outOfRangeFeatures` what the model has seen. */
function mergeRanges(
  saved: FeatureRanges,
  batch: FeatureRanges,
  mapping: Int32Array | undefined,
): FeatureRanges {
  const [min, max] = [[...batch.least], [...batch.most]];
  saved.least.forEach((low, j) => {
    const to = mapping?.[j] ?? j;
    min[to] = Math.min(min[to]!, low);
    max[to] = Math.max(max[to]!, saved.most[j]!);
  });
  return { least: min, most: max };
}

type RangeSources = Readonly<Record<'saved' | 'fitted', TrainedModel>> & {
  readonly mapping: Int32Array | undefined;
};

/** The facts of an update with the ranges of all its rows. Those of the batch alone would report false drift. */
function widenRanges(
  { ranges: _, ...facts }: TrainedModel['facts'],
  { saved, fitted, mapping }: RangeSources,
): TrainedModel['facts'] {
  const [old, batch] = [saved, fitted].map(({ facts }) => facts.seen ?? facts.ranges);
  if (old === undefined || batch === undefined) return facts;
  const ranges = mergeRanges(old, batch, mapping);
  return {
    ...facts,
    ...(fitted.facts.seen ? { seen: { ...facts.seen!, ...ranges } } : { ranges }),
  };
}

/** Adds what the saved model knows about the batch. */
function completeBatch(data: Samples, { schema, columnNames, classes }: SampleFacts): Samples {
  const { label = { name: '', at: -1, isGuessed: false } } = data;
  return {
    ...data,
    // Rows of numbers have no schema of their own.
    ...(schema && data.schema === undefined && { schema, columnNames }),
    // In a small batch, many numeric classes would look like numbers to predict.
    ...(classes.length > 0 && {
      label: { ...label, labels: 'class', why: 'as in the saved model' },
    }),
  };
}

/** A mask of the batch's columns that the saved model lacks. */
function markNewColumns(columns: number, mapping: Int32Array): Uint8Array {
  const mask = new Uint8Array(columns).fill(1);
  for (const column of mapping) mask[column] = 0;
  return mask;
}

/** The outcome of an update that has run no training. */
function reportWithoutRun({ policy }: TrainRequest<Samples>, trained: TrainedModel): TrainOutcome {
  const limits = { converged: null, gap: null, tol: null };
  const run = { clocks: 0, nIter: 0, stalenessHistogram: [], policy, workers: 1 };
  return { trained, objective: NaN, metrics: {}, ...limits, ...run };
}

/** Hidden layers serve all classes, so training them on some classes harms the others. */
function warnOfAbsentClasses({ warn }: Session, axes: Axes, absent: readonly string[]): void {
  if (absent.length === 0 || !hasSharedLayers(axes)) return;
  const rule = `warm start: the batch has no row of ${formatTruncatedList(absent.map((name) => `"${name}"`))}`;
  warn(`${rule}, so the network may forget them; add some earlier rows of every class`);
}

async function warnOfAbsentCategories(session: Session, axes: Axes, data: Samples): Promise<void> {
  if (axes.sharedParameters === undefined) return;
  const absent = await findAbsentCategories(session, data);
  if (absent.length === 0) return;
  session.warn(
    `warm start: the batch has no row with ${formatTruncatedList(absent)}, but the ` +
      `${axes.sharedParameters} apply to such rows too, so their predictions may get worse; ` +
      'add some earlier rows of every category',
  );
}

/** Fits what the extended model lacks before it can train on the batch. */
async function adaptModel(
  session: Session,
  extended: TrainedModel,
  batch: Omit<WarmBatch, 'fitted'>,
  axes: Axes,
): Promise<TrainedModel> {
  const { model, fitted } = axes.scaling
    ? await fitOpenScales(session, extended, batch, axes.scaling)
    : { model: extended, fitted: new Set<number>() };
  return (await axes.adapt?.(session, model, { ...batch, fitted })) ?? model;
}

/** Restores, in place, the parameters of the columns and classes that the batch lacks. `rows`: by class. */
async function restoreAbsent(
  session: Session,
  { from, trained }: Readonly<Record<'from' | 'trained', TrainedModel>>,
  batch: Pick<WarmBatch, 'data'> & Omit<Parameters<typeof keepAbsentClasses>[2], 'units'>,
): Promise<void> {
  const { arena } = session.host;
  const { data, axes, rows, newClasses } = batch;
  const update = { from, tensors: trained.tensors };
  await keepAbsentColumns(session, update, batch);
  const absent = rows.filter((count) => count === 0).length;
  const units = absent > 0 ? await measureColumnUnits(session, data, axes) : undefined;
  keepAbsentClasses(arena, update, { ...batch, units });
  if (absent === 0 || !hasSharedLayers(axes)) return;
  // The batch speaks only for its share of the classes. A new class has no saved weights to average with.
  if (newClasses.length === 0) averageWithSaved(arena, { from, trained }, absent / rows.length);
  await calibrateAbsentClasses(session, { from, trained }, batch);
}

/** The saved facts that no training sets. */
function listCarriedFacts({ facts }: TrainedModel, { schema, classes }: Samples) {
  const { operatingPoint, labels, labelType } = facts;
  return {
    ...(schema && { schema }),
    ...(labels && { labels }),
    ...(labelType !== undefined && { labelType }),
    ...(operatingPoint !== undefined && classes.length === 2 && { operatingPoint }),
  };
}

/** Why a model that compares rows by their classes can learn nothing from these `rows` by class; undefined if it can. */
function explainMissingPairs(rows: readonly number[]): string | undefined {
  const present = rows.filter((count) => count > 0);
  if (present.length === 0) return undefined;
  if (present.every((count) => count === 1)) return 'no two rows have the same class';
  return present.length === 1 ? 'no two rows have different classes' : undefined;
}

/** Stands in for the fit to a single class, which has no optimum. Its `blend` needs only the statistics of the rows. */
async function skipFit(
  session: Session,
  from: TrainedModel,
  { data, rows }: { readonly data: Samples; readonly rows: readonly number[] },
): Promise<TrainedModel> {
  const seen = from.facts.seen && (await computeFeatureStats(session, data, data.classes));
  const { seen: _, ranges: __, ...facts } = from.facts;
  const classTotals = readClassTotals(facts)?.map((sum, k) => sum + (rows[k] && weightOf(data))!);
  return {
    model: from.model,
    facts: { ...facts, ...omitUndefined({ seen, classTotals }) },
    tensors: from.tensors,
  };
}

type Updated = { readonly model: Model<Samples>; readonly axes: Axes };

/** The batch, and the saved model extended to it. @throws ERR_CONFIG */
async function extendToBatch(
  session: Session,
  request: TrainRequest<Samples, ModelOptions, ColumnFacts>,
  axes: Axes,
) {
  const { arena } = session.host;
  const saved = request.from!;
  const data = completeBatch(request.data, saved.facts);
  const reason = 'the model has no offset for it';
  for (const text of findLostDigits(arena, data, 'warm start', reason)) session.warn(text);
  const mapping = findColumnMapping(saved, data);
  const added = mapping && { newColumns: markNewColumns(data.columns, mapping) };
  const mayStandardize = saved.options?.['standardize'] !== false;
  const extended = extendModel(arena, saved, data, axes);
  const from = request.keepsScales
    ? extended
    : await adaptModel(session, extended, { ...request, data, mayStandardize, ...added }, axes);
  const { seen: _, ranges: __, ...withoutStats } = extended.facts;
  const unchanged =
    data.columns === saved.facts.features ? extended : { ...from, facts: withoutStats };
  return { data, mapping, added, from, unchanged };
}

/** Prepares a training from `request.from`. @throws ERR_CONFIG if the model cannot be extended to the batch */
export async function createWarmStart(
  session: Session,
  request: TrainRequest<Samples, ModelOptions, ColumnFacts>,
  { model, axes }: Updated,
): Promise<WarmStart> {
  const { arena } = session.host;
  const saved = request.from!;
  const { data, mapping, added, from, unchanged } = await extendToBatch(session, request, axes);
  // In a series of batches a class is absent by chance, which is how the model learns that it is rare.
  const rows =
    data.classes.length === 0 || request.isIncremental
      ? []
      : await countClassRows(data, { arena, world: session.world });
  const newClasses = listNewClasses(saved, data.classes);
  const lacksClasses = newClasses.length === 0 && findLackingClasses({ data, from }, rows);
  const described = { data, ...(lacksClasses && { lacksClasses }) };
  const hasOneClass = lacksClasses === 'all but one';
  // A fit to the batch alone would rule out its absent classes. A single class must learn against them, though.
  const fitsBatch = newClasses.length > 0 || axes.refit !== undefined || hasSharedLayers(axes);
  const keptRows = fitsBatch && !hasOneClass ? rows : [];
  const finish: WarmStart['finish'] = async (fitted, share = 1) => {
    const batch = { data, rows, axes, newClasses };
    await restoreAbsent(session, { from, trained: fitted }, { ...batch, rows: keptRows });
    const update = { ...batch, model, request: { ...request, ...described }, from, ...added };
    const matched = await matchClassRates(session, update, { fitted, share });
    const limited = await limitUpdate(session, update, matched);
    const { trained, updateShare = 1 } = limited;
    if (updateShare === 1 && !request.isIncremental && !request.isTrial)
      await warnOfAbsentCategories(session, axes, data);
    const ranged = widenRanges(trained.facts, { saved, fitted, mapping });
    const facts = { ...listCarriedFacts(from, data), ...ranged };
    return { ...limited, trained: { ...trained, facts } };
  };
  const prepared = {
    request: {
      ...described,
      from: maskAbsentClasses(arena, from, { rows: keptRows, axes }),
      ...added,
      ...(newClasses.length > 0 && { hasNewClasses: true as const }),
    },
    finish,
  };
  const whyUnchanged = axes.needsPairs && newClasses.length === 0 && explainMissingPairs(rows);
  if (whyUnchanged) {
    const text = `warm start: ${whyUnchanged}, so the model is unchanged`;
    session.warn(`${text}; add these rows to a later batch`);
    return { ...prepared, outcome: reportWithoutRun(request, unchanged) };
  }
  if (hasOneClass && axes.refit?.weighsEarlierRows) {
    const { trained, updateShare = 0 } = await finish(await skipFit(session, from, { data, rows }));
    const settings = { options: { updateShare: describeShare(updateShare) } };
    return { ...prepared, outcome: { ...reportWithoutRun(request, trained), settings } };
  }
  const absent = data.classes.filter((_, k) => keptRows[k] === 0);
  warnOfAbsentClasses(session, axes, absent);
  return prepared;
}
