// Tests a training on a harder split than a random one: later rows, or rows of new groups (such as patients). It runs if
// the table suggests that future rows will be like that, and neither --time nor --group was given. The result is reported
// only if it is clearly worse.
import { SystemError } from '../../base/errors.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { isIdName, isTimeName } from '../../data/table/names.ts';
import type { FeatureColumn } from '../../engine/dataset/schema.ts';
import { isWorseThanRandomSplit, countTimeSteps } from '../../models/metrics/dependent-rows.ts';
import type { Report } from '../../models/metrics/report.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Model, Session, TrainRequest } from '../../models/core/model.ts';
import { countOverlap, hashRowsOnThreads } from '../../models/core/holdout/duplicate-rows.ts';
import { areSignificant } from '../../models/splits/equal-keys.ts';
import { findLeakingColumn } from '../../models/core/holdout/leaking-groups.ts';
import {
  readCategories,
  toColumnRange,
  type Grouping,
} from '../../models/core/holdout/row-groups.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { evaluateHoldout } from './holdout.ts';
import type { HarderSplitResult } from './holdout-types.ts';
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
async function findGroupSplit(session: Session, data: Samples): Promise<HarderSplit | undefined> {
  const features = listFeatures(data).filter(
    (one) => one.kind === 'category' || one.kind === 'code',
  );
  const columns = features.map((one) => ({
    ...toColumnRange(one),
    isIdentifier: isIdName(one.name),
  }));
  const grouping = features[await findLeakingColumn(session, data, columns)];
  if (grouping === undefined) return undefined;
  return {
    attributes: { groups: readCategories(session.host.arena, data, grouping) },
    grouping,
    describe: (report) => ({ by: 'group', column: grouping.name, report }),
  };
}

/** Number of test rows that are also in the training set; undefined if they are few, or equal by chance. */
export async function countLeakedRows(
  session: Session,
  train: Samples,
  test: Samples,
): Promise<number | undefined> {
  if (train.labels === 'none' || train.storage !== test.storage) return undefined;
  const { world } = session;
  const hash = (data: Samples) => hashRowsOnThreads(session, data);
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
  const trial = { model, request, attributes, grouping, how: split };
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
  for (const split of [await findGroupSplit(session, data), ...listTimeSplits(arena, data)]) {
    const worse = split && (await evaluateSplit(session, trial, split));
    if (worse !== undefined) return worse;
  }
  return undefined;
}
