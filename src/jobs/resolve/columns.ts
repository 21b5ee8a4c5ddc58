// Keeps a column of texts, tags or many categories, which the reader has dropped, if it clearly helps on held-out rows.
// The integer ids of users and items are tried as categories in the same way.
import { msg } from '../../base/message.ts';
import { findUserAndItem } from '../../data/load/rating-options.ts';
import { formatColumnArgument } from '../../data/table/names.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  hasRecurringValues,
  type ColumnRef,
  type Encoding,
  type Schema,
} from '../../engine/dataset/schema.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { planCounts } from '../../models/core/holdout/divide-counts.ts';
import { findRowCells } from '../../models/core/holdout/row-cells.ts';
import { groupCopies } from '../../models/splits/copies.ts';
import { pickSampleRows } from '../../models/core/holdout/row-sample.ts';
import { muteSession } from '../../models/core/holdout/fold-model.ts';
import { listDefaults } from '../../models/core/options/options.ts';
import { runTrial } from '../../models/core/settings/trial.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { tunePenalty } from './penalty.ts';
import { withScaling } from './standardize.ts';
import {
  canRunTrial,
  createScorer,
  formatGain,
  unlessRefused,
  type Losses,
  type TrialRows,
  type WithData,
} from './scorer.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { type Steps } from '../../base/steps.ts';

/** Each column takes another reading of the data. */
const maxColumns = 4;
const maxTrialRows = 20_000;

type Candidate = ColumnRef & { readonly usableAs: Encoding };

function listCandidates({ features, leftOut }: Schema, numeric: readonly string[]): Candidate[] {
  const columns = [...features, ...leftOut];
  const ids = findUserAndItem(columns.map(({ name }) => name))
    .flatMap((i) => features[i] ?? [])
    .filter(({ kind, part }) => kind === 'number' && part === undefined && numeric.length === 0);
  return [
    ...leftOut.filter(
      (column): column is typeof column & Candidate => column.usableAs !== undefined,
    ),
    ...ids.map(({ name, at }) => ({ name, at, usableAs: 'categorical' as const })),
  ].slice(0, maxColumns);
}

/** The reader only estimates the distinct values of a dropped column. Its categories give their exact number. */
const isUniqueId = ({ schema, rows }: Samples, at: number): boolean =>
  schema!.features.some(
    (feature) =>
      feature.at === at &&
      feature.kind === 'category' &&
      !hasRecurringValues(feature.categories.length, rows),
  );

/**
 * A sample of the rows. If many are copies, as after oversampling, each is taken once. Otherwise a held-out copy of a training
 * row would reward a column for memorizing it, and would count as evidence of its own.
 */
function* pickTrialRows(arena: Arena, data: Samples): Steps<Int32Array> {
  const rows = pickSampleRows(arena, data, Math.min(data.rows, maxTrialRows));
  const { groups } = yield* groupCopies({ rows: data.rows, cells: findRowCells(arena, data) });
  if (groups === undefined) return rows;
  const seen = new Set<number>();
  return rows.filter((row) => seen.size < seen.add(groups[row]!).size);
}

/** Returns a function that scores the columns of a setup on some rows, with the model itself or with a linear one. */
async function createJudge<Read extends WithData>(given: DefaultsContext<Read>, data: Samples) {
  const linear =
    given.model.columnJudge === 'linear' &&
    (await import('../../models/auto/model.ts')).findLinearModel(data);
  const session = { ...muteSession(given.session), onTrial: () => undefined };
  const context = { ...given, session, ...(linear && { model: linear, sources: {} }) };
  const measured = new Map<Read, TrialRows & { losses: Losses | undefined }>();
  return async (setup: TrainingSetup<Read>, trial: TrialRows) => {
    const known = measured.get(setup.read);
    if (known?.rows.join() === trial.rows.join() && known.plan === trial.plan) return known.losses;
    const own = linear ? { ...setup, options: listDefaults(linear.options) } : setup;
    const { options, read } = await withScaling(context, own);
    // More columns may need a stronger penalty before they help.
    const training = { data: read.data as Samples, options };
    const { best } = await tunePenalty(context, createScorer(context, trial, 5), training);
    measured.set(read, { ...trial, losses: best?.score });
    return best?.score;
  };
}

export async function chooseColumns<Read extends WithData>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { session, model, request } = context;
  const { data } = initial.read;
  // A warm start has the columns of its model.
  if (!canRunTrial(context, data) || (request.from ?? request.replayed)) return initial;
  // Many sparse columns would be slow in a model that makes them dense.
  if (!model.columnJudge || model.takesManyCategories?.(initial.options) === false) return initial;
  const candidates = listCandidates(data.schema!, initial.table?.numeric ?? []);
  if (candidates.length === 0) return initial;
  const { arena } = session.host;
  const judge = await createJudge(context, data);
  let best = initial;
  for (const { usableAs, name, at } of candidates) {
    const mark = arena.mark();
    const table = { [usableAs]: [...(best.table?.[usableAs] ?? []), name || `${at}`] };
    const choice = { source: 'trial', by: 'columns', table } as const;
    const extended = applyChoice(best, choice);
    const read = await unlessRefused(context.reload(extended));
    if (
      read?.data.kind === 'samples' &&
      read.data.rows === data.rows &&
      !isUniqueId(read.data, at)
    ) {
      // The candidate's columns decide which rows are copies of each other.
      const rows = await runCooperatively(pickTrialRows(arena, read.data), undefined);
      const plan = await planCounts(session, { ...request, data: read.data });
      const standings = await runTrial<TrainingSetup<Read>, Losses>(session, {
        name: 'columns',
        candidates: () => [best, { ...extended, read }],
        score: (_, setup) => judge(setup, { rows, plan }),
        isCostly: () => true,
      });
      const [gain, column] = [formatGain(standings), formatColumnArgument({ name, at })];
      if (gain !== undefined) {
        const note = msg`using --${usableAs} ${column}: ${gain}; --drop ${column} excludes it`;
        best = applyChoice(standings.best!.candidate, { ...choice, note });
        continue;
      }
    }
    arena.release(mark);
  }
  return best;
}
