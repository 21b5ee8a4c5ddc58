// The warm start of a model of samples, the same for all models: `defineModel` calls it around the training.
//
//   saved model ──▶ extended to the batch ──▶ scales completed ──▶ training ──▶ absent columns and classes restored ──▶ limited
import { findLostDigits } from '../../../data/load/rounded-formats.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findAbsentCategories } from './absent-categories.ts';
import { hasSharedLayers, type Axes, type WarmBatch } from './axes.ts';
import { extendModel, findColumnMapping } from './extend-model.ts';
import {
  keepAbsentClasses,
  keepAbsentColumns,
  maskAbsentClasses,
  measureColumnUnits,
} from './keep-absent.ts';
import { fitOpenScales } from './open-scales.ts';
import { countClassRows } from '../prepare/label-values.ts';
import { limitUpdate } from './limit-update.ts';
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
  readonly request: Pick<TrainRequest<Samples>, 'data' | 'from' | 'newColumns' | 'hasNewClasses'>;
  /** Set if there is nothing to learn from the batch. */
  readonly unchanged?: TrainOutcome;
  /** Restores what the batch lacks, limits the update, and carries over the saved metadata that is still valid. */
  finish(trained: TrainedModel): ReturnType<typeof limitUpdate>;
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

/** Why the model can learn nothing from a batch with these `rows` by class; undefined if it can. */
function explainNothingToLearn({ classes }: Samples, rows: readonly number[], axes: Axes) {
  const present = classes.filter((_, k) => rows[k]! > 0);
  if (present.length === 1 && !axes.learnsFromOneClass)
    return `all rows have the class "${present[0]}"`;
  const lacksPairs = present.length > 0 && rows.every((count) => count <= 1);
  return axes.needsPairs && lacksPairs ? 'no two rows have the same class' : undefined;
}

function leaveUnchanged(
  { warn }: Session,
  { policy }: TrainRequest<Samples>,
  trained: TrainedModel,
  reason: string,
): TrainOutcome {
  warn(`warm start: ${reason}, so the model is unchanged; add these rows to a later batch`);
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
  const { data, axes, rows, savedClassCount } = batch;
  const update = { from, tensors: trained.tensors };
  await keepAbsentColumns(session, update, batch);
  const absent = rows.filter((count) => count === 0).length;
  const units = absent > 0 ? await measureColumnUnits(session, data, axes) : undefined;
  keepAbsentClasses(arena, update, { ...batch, units });
  if (absent === 0 || !hasSharedLayers(axes)) return;
  // The batch speaks only for its share of the classes. A new class has no saved weights to average with.
  if (data.classes.length === savedClassCount)
    averageWithSaved(arena, { from, trained }, absent / savedClassCount);
  await calibrateAbsentClasses(session, { from, trained }, batch);
}

/** Prepares a training from `request.from`. @throws ERR_CONFIG if the model cannot be extended to the batch */
export async function createWarmStart(
  session: Session,
  request: TrainRequest<Samples, ModelOptions, ColumnFacts>,
  { model, axes }: { readonly model: Model<Samples>; readonly axes: Axes },
): Promise<WarmStart> {
  const { arena } = session.host;
  const saved = request.from!;
  const { classes, labels, features } = saved.facts;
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
  // In a series of batches a class is absent by chance, which is how the model learns that it is rare.
  const rows =
    classes.length === 0 || request.isIncremental
      ? []
      : await countClassRows(data, { arena, world: session.world });
  const { operatingPoint, labelType } = saved.facts;
  const carried = {
    ...(data.schema && { schema: data.schema }),
    ...(labels && { labels: [...labels, ...data.classes.slice(labels.length)] }),
    ...(labelType !== undefined && { labelType }),
    ...(operatingPoint !== undefined && data.classes.length === 2 && { operatingPoint }),
  };
  const whyUnchanged =
    data.classes.length === classes.length ? explainNothingToLearn(data, rows, axes) : undefined;
  const absent = data.classes.filter((_, k) => rows[k] === 0);
  if (!whyUnchanged) warnOfAbsentClasses(session, axes, absent);
  const { seen: _, ranges: __, ...withoutStats } = extended.facts;
  const same = data.columns === features ? extended : { ...from, facts: withoutStats };
  return {
    request: {
      data,
      from: maskAbsentClasses(arena, from, { rows, axes }),
      ...added,
      ...(data.classes.length > classes.length && { hasNewClasses: true }),
    },
    ...(whyUnchanged && { unchanged: leaveUnchanged(session, request, same, whyUnchanged) }),
    async finish(fitted) {
      const batch = { data, rows, axes, savedClassCount: classes.length };
      await restoreAbsent(session, { from, trained: fitted }, batch);
      const update = { ...batch, model, request: { ...request, data }, from, ...added };
      const limited = await limitUpdate(session, update, fitted);
      const { trained, updateShare = 1 } = limited;
      if (updateShare === 1 && !request.isIncremental && !request.isTrial)
        await warnOfAbsentCategories(session, axes, data);
      const facts = { ...carried, ...widenRanges(trained.facts, { saved, fitted, mapping }) };
      return { ...limited, trained: { ...trained, facts } };
    },
  };
}
