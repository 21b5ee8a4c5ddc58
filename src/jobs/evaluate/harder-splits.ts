// Tests a training on a harder split than a random one: later rows, or rows of new groups (such as patients). It runs if
// the table suggests that future rows will be like that, and neither --time nor --group was given. The result is reported
// only if it is clearly worse.
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { isIdName, isTimeName } from '../../data/table/names.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import {
  isWorseThanRandomSplit,
  countTimeSteps,
  hasGroupLeakage,
} from '../../models/metrics/dependent-rows.ts';
import type { Report } from '../../models/metrics/report.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Model, Session, TrainRequest } from '../../models/core/model.ts';
import { countOverlap, hashRows } from '../../models/core/holdout/duplicate-rows.ts';
import { areSignificant } from '../../models/splits/equal-keys.ts';
import { readCategories, type Grouping } from './row-groups.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { evaluateHoldout } from './holdout.ts';
import type { HarderSplitResult } from './holdout-types.ts';
import { readTrueLabels } from '../../models/core/prepare/read-labels.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

type HarderSplit = {
  readonly attributes: Pick<Samples, 'groups' | 'times'>;
  readonly grouping?: Grouping;
  describe(report: Report): HarderSplitResult;
};

const listFeatures = (data: Samples): readonly FeatureColumn[] =>
  (data.schema?.features ?? []).filter(({ part }) => part === undefined);

/** A table may have a date of birth beside the date of its rows. */
const timeSplitsMax = 2;

/** The splits by the time columns that have the most distinct times. */
function listTimeSplits(arena: Arena, data: Samples): HarderSplit[] {
  return listFeatures(data)
    .filter(({ kind, name }) => kind === 'date' || (kind === 'number' && isTimeName(name)))
    .map(({ name: column, to }) => {
      const times = readColumn(arena, data, to);
      return { column, times, steps: countTimeSteps(times) };
    })
    .filter(({ steps }) => steps > 0)
    .sort((a, b) => b.steps - a.steps)
    .slice(0, timeSplitsMax)
    .map(({ column, times }) => ({
      attributes: { times },
      describe: (report) => ({ by: 'time', column, report }),
    }));
}

/** Finds the first column whose categories predict the label. For an id column, a weak prediction is enough. */
function findGroupSplit(arena: Arena, data: Samples): HarderSplit | undefined {
  const labels = readTrueLabels(arena, data);
  for (const feature of listFeatures(data)) {
    if (feature.kind !== 'category' && feature.kind !== 'code') continue;
    const groups = readCategories(arena, data, feature);
    const { name: column } = feature;
    if (!hasGroupLeakage(groups, labels, isIdName(column) ? 'identifier' : 'category')) continue;
    const describe = (report: Report): HarderSplitResult => ({ by: 'group', column, report });
    return { attributes: { groups }, grouping: feature, describe };
  }
  return undefined;
}

/** Number of test rows that are also in the training set; undefined if they are few, or equal by chance. */
export async function countLeakedRows(
  session: Session,
  train: Samples,
  test: Samples,
): Promise<number | undefined> {
  if (train.labels === 'none' || train.storage !== test.storage) return undefined;
  const { host, world } = session;
  const hash = (data: Samples) => runCooperatively(hashRows(host.arena, data), undefined);
  const hashed = [await hash(test), await hash(train)] as const;
  const sharded =
    world.size > 1 ? await import('#node-lazy/models/core/evaluate/evaluate-hosts') : undefined;
  const { same, other, duplicated } =
    (await sharded?.countShardedOverlap(world, ...hashed)) ??
    (await runCooperatively(countOverlap(...hashed), undefined));
  const byChance = (duplicated / Math.max(1, train.rows)) * test.rows;
  return areSignificant({ same: same - byChance, other }, test.rows) ? same : undefined;
}

type Trial = {
  readonly model: Model<Samples>;
  readonly request: TrainRequest<Samples>;
  /** The evaluation on rows drawn at random. */
  readonly randomSplit: Report;
};

async function evaluateSplit(
  session: Session,
  { model, request, randomSplit }: Trial,
  { attributes, grouping, describe }: HarderSplit,
): Promise<HarderSplitResult | undefined> {
  const split = { asked: false };
  const trial = { model, request, attributes, grouping, how: split, wish: undefined };
  try {
    const report = (await evaluateHoldout(session, trial))?.report;
    return report && isWorseThanRandomSplit(report, randomSplit) ? describe(report) : undefined;
  } catch (error) {
    // The training may fail, for example if a class occurs only in the later rows. Then there is no result.
    session.signal.throwIfAborted();
    if (error instanceof SystemError) return undefined;
    throw error;
  }
}

/** The evaluation on a harder split, if it is clearly worse than the random split. */
export async function evaluateHarderSplits(
  session: Session,
  trial: Trial,
): Promise<HarderSplitResult | undefined> {
  const { data } = trial.request;
  if (data.labels === 'none' || data.times || data.groups) return undefined;
  const { arena } = session.host;
  for (const split of [findGroupSplit(arena, data), ...listTimeSplits(arena, data)]) {
    const worse = split && (await evaluateSplit(session, trial, split));
    if (worse !== undefined) return worse;
  }
  return undefined;
}
