// Tests a training on a harder split than a random one: later rows, rows of new groups (such as patients), or rows
// without duplicates in the training part. It runs if the table suggests that future rows will be like that, and
// neither --time nor --group was given. The result is reported only if it is clearly worse.
import { SystemError } from '../base/errors.ts';
import type { Samples } from '../engine/dataset/dataset.ts';
import { isIdName, isTimeName } from '../data/table/names.ts';
import type { FeatureColumn } from '../engine/dataset/schema.ts';
import { isWorse, stepsInOrder, tellEachOther } from '../models/metrics/other-rows.ts';
import type { Report } from '../models/metrics/report.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { readTrueLabels } from '../models/core/evaluate.ts';
import type { Model, Session, TrainRequest } from '../models/core/model.ts';
import {
  categoriesOf,
  copiesIn,
  firstCopies,
  hashRows,
  type Copies,
  type Grouping,
} from './row-groups.ts';
import { columnOf } from '../engine/dataset/rows/columns.ts';
import { tryTraining } from './held-back.ts';
import type { OtherRows } from './unseen-types.ts';

type Found = {
  /** The rows, with the times or groups to split by. */
  readonly data: Samples;
  readonly grouping?: Grouping;
  told(report: Report): OtherRows;
};

const featuresOf = (data: Samples): readonly FeatureColumn[] =>
  (data.schema?.features ?? []).filter(({ part }) => part === undefined);

/** Finds a time column by which the rows are sorted; the one with the finest steps if there are several. */
function findTime(arena: Arena, data: Samples): Found | undefined {
  let best: { readonly column: string; times: Float32Array; steps: number } | undefined;
  for (const { kind, name: column, to } of featuresOf(data)) {
    if (kind !== 'date' && !(kind === 'number' && isTimeName(column))) continue;
    const times = columnOf(arena, data, to);
    const steps = stepsInOrder(times);
    if (steps > (best?.steps ?? 0)) best = { column, times, steps };
  }
  if (best === undefined) return undefined;
  const { column, times } = best;
  return { data: { ...data, times }, told: (report) => ({ by: 'time', column, report }) };
}

/** Finds the first column whose categories predict the label. For an id column, a weak prediction is enough. */
function findGroup(arena: Arena, data: Samples): Found | undefined {
  const labels = readTrueLabels(arena, data);
  for (const feature of featuresOf(data)) {
    if (feature.kind !== 'category' && feature.kind !== 'code') continue;
    const groups = categoriesOf(arena, data, feature);
    const { name: column } = feature;
    if (!tellEachOther(groups, labels, isIdName(column) ? 'identifier' : 'category')) continue;
    const told = (report: Report): OtherRows => ({ by: 'group', column, report });
    return { data: { ...data, groups }, grouping: feature, told };
  }
  return undefined;
}

/** Duplicates matter only if they are at least this fraction of the rows. */
const copiesMin = 0.05;
/**
 * Maximum ratio of duplicates with a different label to duplicates with the same label. Above it, rows are equal by
 * chance, as in a table with few categories.
 */
const chanceMin = 0.01;
const matter = ({ same, other }: Copies, rows: number) =>
  same >= copiesMin * rows && other <= chanceMin * same;

function findCopies(arena: Arena, data: Samples): Found | undefined {
  const { groups, copies } = firstCopies(arena, data);
  if (!matter(copies, data.rows)) return undefined;
  const { rows } = data;
  const told = (report: Report): OtherRows => {
    return { by: 'copies', copies: copies.same, rows, report };
  };
  return { data: { ...data, groups }, told };
}

/** Number of test rows that are also in the training set; undefined if they are few, or equal by chance. */
export async function learntRows(
  session: Session,
  learnt: Samples,
  tested: Samples,
): Promise<number | undefined> {
  if (learnt.labels === 'none' || learnt.storage !== tested.storage) return undefined;
  const { copies, byChance } = copiesIn(
    await hashRows(session, tested),
    await hashRows(session, learnt),
  );
  const more = { ...copies, same: copies.same - byChance };
  return matter(more, tested.rows) ? copies.same : undefined;
}

type Trial = {
  readonly model: Model<Samples>;
  readonly request: TrainRequest<Samples>;
  /** The evaluation on rows drawn at random. */
  readonly drawn: Report;
};

async function tryFound(
  session: Session,
  { model, request, drawn }: Trial,
  { data, grouping, told }: Found,
): Promise<OtherRows | undefined> {
  const how = { asked: false };
  const trial = { model, request: { ...request, data }, grouping, how, wish: undefined };
  try {
    const report = (await tryTraining(session, trial))?.report;
    return report && isWorse(report, drawn) ? told(report) : undefined;
  } catch (error) {
    // The training may fail, for example if a class occurs only in the later rows. Then there is no result.
    session.signal.throwIfAborted();
    if (error instanceof SystemError) return undefined;
    throw error;
  }
}

/** The evaluation on a harder split, if it is clearly worse than the random split `drawn`. */
export async function tryOtherRows(session: Session, trial: Trial): Promise<OtherRows | undefined> {
  const { data } = trial.request;
  if (data.labels === 'none' || data.times || data.groups) return undefined;
  const { arena } = session.host;
  for (const find of [findCopies, findGroup, findTime]) {
    const found = find(arena, data);
    const worse = found && (await tryFound(session, trial, found));
    if (worse !== undefined) return worse;
  }
  return undefined;
}
