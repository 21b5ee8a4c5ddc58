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
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { tunePenalty } from './penalty.ts';
import { withScaling } from './standardize.ts';
import {
  canRunTrial,
  createTrial,
  formatGain,
  measureGain,
  unlessRefused,
  type WithData,
} from './trial.ts';

/** Each column takes another reading of the data. */
const maxColumns = 4;
const maxTrialRows = 20_000;
/** In standard errors. Every later file must have a kept column, so chance should not decide. */
const minGain = 2;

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

/** `context.model` judges the columns. */
export async function chooseColumns<Read extends WithData>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { data } = initial.read;
  // A warm start has the columns of its model.
  if (!canRunTrial(context, data) || context.request.from !== undefined) return initial;
  const candidates = listCandidates(data.schema!, initial.table?.numeric ?? []);
  if (candidates.length === 0) return initial;
  const { arena } = context.session.host;
  const trial = createTrial(context, data, { folds: 5, maxRows: maxTrialRows });
  const measure = async (setup: TrainingSetup<Read>) => {
    const { options, read } = await withScaling({ ...context, typed: [] }, setup);
    // More columns may need a stronger penalty before they help.
    const tuned = await tunePenalty(context, trial, { data: read.data as Samples, options });
    return (tuned?.best ?? tuned)?.losses;
  };
  let [best, bestLosses] = [initial, await measure(initial)];
  if (bestLosses === undefined) return initial;
  for (const { usableAs, name, at } of candidates) {
    const mark = arena.mark();
    const table = {
      ...best.table,
      [usableAs]: [...(best.table?.[usableAs] ?? []), name || `${at}`],
    };
    const read = await unlessRefused(context.reload({ table, options: best.options }));
    const isUsable =
      read?.data.kind === 'samples' && read.data.rows === data.rows && !isUniqueId(read.data, at);
    const losses = isUsable ? await measure({ ...best, table, read }) : undefined;
    if (losses === undefined || !(measureGain(losses, bestLosses) > minGain)) {
      arena.release(mark);
      continue;
    }
    const column = formatColumnArgument({ name, at });
    const note = msg`using --${usableAs} ${column}: ${formatGain(losses, bestLosses)}; --drop ${column} excludes it`;
    best = { ...best, table, read: read!, notes: [...(best.notes ?? []), note] };
    bestLosses = losses;
  }
  return best;
}
