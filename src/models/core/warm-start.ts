// The warm start of a model of samples, the same for all models: `defineModel` calls it around the training.
//
//   saved model ──▶ extended to the batch ──▶ training ──▶ absent columns and classes restored
import { someOf } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Seen } from '../explain/fields.ts';
import { hasSharedLayers, type Axes } from './axes.ts';
import { extendModel, findColumnPlaces } from './extend-model.ts';
import { keepAbsentClasses, keepAbsentColumns, maskAbsentClasses } from './keep-absent.ts';
import { rowsOfClasses } from './label-values.ts';
import type { Session, TrainedModel, TrainOutcome, TrainRequest } from './model.ts';

type SavedFacts = Pick<Samples, 'schema' | 'columnNames' | 'classes' | 'wanted'> & {
  readonly features: number;
  readonly seen?: Seen;
  readonly labels?: readonly unknown[];
};

export type WarmStart = {
  /** The fields of the training request that change. */
  readonly request: Pick<TrainRequest<Samples>, 'data' | 'from' | 'newColumns'>;
  /** Set if there is nothing to learn from the batch. */
  readonly unchanged?: TrainOutcome;
  /** Restores what the batch lacks, and carries the saved facts over that still hold. */
  finish(trained: TrainedModel): Promise<TrainedModel>;
};

/** Widens the saved range of each column to that of the batch. Ranges tell `unusualCells` what the model has seen. */
function mergeRanges(saved: Seen, batch: Seen, places: Int32Array | undefined): Seen {
  const [least, most] = [[...batch.least], [...batch.most]];
  saved.least.forEach((low, j) => {
    const to = places?.[j] ?? j;
    least[to] = Math.min(least[to]!, low);
    most[to] = Math.max(most[to]!, saved.most[j]!);
  });
  return { ...batch, least, most };
}

/** Adds what the saved model knows about the batch. */
function completeBatch(data: Samples, { schema, columnNames, classes }: SavedFacts): Samples {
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
function markNewColumns(columns: number, places: Int32Array): Uint8Array {
  const mask = new Uint8Array(columns).fill(1);
  for (const column of places) mask[column] = 0;
  return mask;
}

function leaveUnchanged(
  { warn }: Session,
  { policy }: TrainRequest<Samples>,
  trained: TrainedModel,
  label: string,
): TrainOutcome {
  const rule = `warm start: all rows have the class "${label}", so nothing tells classes apart`;
  warn(`${rule}, and the model stays as it is; add these rows to a later batch`);
  const limits = { converged: null, gap: null, tolerance: null };
  const run = { clocks: 0, passes: 0, stalenessHistogram: [], policy, workers: 1 };
  return { trained, objective: NaN, metrics: {}, ...limits, ...run };
}

/** Hidden layers serve all classes, so training them on some classes harms the others. */
function warnOfAbsentClasses({ warn }: Session, axes: Axes, absent: readonly string[]): void {
  if (absent.length === 0 || !hasSharedLayers(axes)) return;
  const rule = `warm start: the batch has no row of ${someOf(absent.map((name) => `"${name}"`))}`;
  warn(`${rule}, and a network then confuses classes; add some earlier rows of every class`);
}

/** Prepares a training from `request.from`. @throws ERR_CONFIG if the model cannot be extended to the batch */
export async function openWarmStart(
  session: Session,
  request: TrainRequest<Samples>,
  axes: Axes,
): Promise<WarmStart> {
  const { arena } = session.host;
  const saved = request.from!;
  const { classes, seen, labels, features } = saved.facts as SavedFacts;
  const data = completeBatch(request.data, saved.facts as SavedFacts);
  const places = findColumnPlaces(saved, data);
  const from = extendModel(arena, saved, data, axes);
  const rows =
    classes.length === 0 ? [] : await rowsOfClasses(data, { arena, world: session.world });
  const { operatingPoint } = saved.facts;
  const carried = {
    ...(data.schema && { schema: data.schema }),
    ...(labels && { labels: [...labels, ...data.classes.slice(labels.length)] }),
    ...(operatingPoint !== undefined && data.classes.length === 2 && { operatingPoint }),
  };
  const present = data.classes.filter((_, k) => rows[k]! > 0);
  const isIdle =
    present.length === 1 && data.classes.length === classes.length && !axes.learnsFromOneClass;
  const absent = data.classes.filter((_, k) => rows[k] === 0);
  if (!isIdle) warnOfAbsentClasses(session, axes, absent);
  const { seen: _, ...unmeasured } = from.facts;
  const same = data.columns === features ? from : { ...from, facts: unmeasured };
  return {
    request: {
      data,
      from: maskAbsentClasses(arena, from, { rows, axes }),
      ...(places && { newColumns: markNewColumns(data.columns, places) }),
    },
    ...(isIdle && { unchanged: leaveUnchanged(session, request, same, present[0]!) }),
    async finish(trained) {
      const update = { from, tensors: trained.tensors };
      await keepAbsentColumns(session, update, { data, axes });
      keepAbsentClasses(arena, update, { rows, known: classes.length, axes });
      const batch = trained.facts['seen'] as Seen | undefined;
      const ranges = seen && batch && { seen: mergeRanges(seen, batch, places) };
      return { ...trained, facts: { ...carried, ...trained.facts, ...ranges } };
    },
  };
}
