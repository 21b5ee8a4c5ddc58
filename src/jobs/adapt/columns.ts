// Keeps a column of texts, tags or many categories, which the reader has dropped, if it clearly helps on held-out rows.
// The integer ids of users and items are tried as categories in the same way.
import { msg, type Message } from '../../base/message.ts';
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
import { areSignificant, groupDuplicates } from '../../models/core/holdout/duplicate-rows.ts';
import { pickSampleRows } from '../../models/core/holdout/row-sample.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { tunePenalty } from './penalty.ts';
import { withScaling } from './standardize.ts';
import {
  canRunTrial,
  createTrial,
  formatGain,
  measureGain,
  unlessRefused,
  type Losses,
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

/**
 * A sample of the rows. If many are copies, as after oversampling, each is taken once. Otherwise a held-out copy of a training
 * row would reward a column for memorizing it, and would count as evidence of its own.
 */
function pickTrialRows(arena: Arena, data: Samples): Int32Array {
  const rows = pickSampleRows(arena, data, Math.min(data.rows, maxTrialRows));
  const { groups, copies } = groupDuplicates(arena, data);
  if (!areSignificant(copies, data.rows)) return rows;
  const seen = new Set<number>();
  return rows.filter((row) => seen.size < seen.add(groups[row]!).size);
}

/**
 * Returns a function that gives the losses of a candidate and of a reference with fewer columns, on the same rows. The
 * candidate's columns decide which rows are copies of each other.
 */
function createComparison<Read extends WithData>(context: DefaultsContext<Read>) {
  const measured = new Map<TrainingSetup<Read>, { rows: Int32Array; losses: Losses | undefined }>();
  return async (candidate: TrainingSetup<Read>, reference: TrainingSetup<Read>) => {
    const { arena } = context.session.host;
    const rows = pickTrialRows(arena, candidate.read.data as Samples);
    const trial = createTrial(context, rows, 5);
    const measure = async (setup: TrainingSetup<Read>) => {
      const known = measured.get(setup);
      if (known?.rows.join() === rows.join()) return known.losses;
      const { options, read } = await withScaling({ ...context, typed: [] }, setup);
      // More columns may need a stronger penalty before they help.
      const tuned = await tunePenalty(context, trial, { data: read.data as Samples, options });
      const losses = (tuned?.best ?? tuned)?.losses;
      measured.set(setup, { rows, losses });
      return losses;
    };
    const before = await measure(reference);
    const after = before && (await measure(candidate));
    return after && ([after, before] as const);
  };
}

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
  const compare = createComparison(context);
  const notes: Message[] = [];
  let best = initial;
  for (const { usableAs, name, at } of candidates) {
    const mark = arena.mark();
    const table = {
      ...best.table,
      [usableAs]: [...(best.table?.[usableAs] ?? []), name || `${at}`],
    };
    const read = await unlessRefused(context.reload({ table, options: best.options }));
    const isUsable =
      read?.data.kind === 'samples' && read.data.rows === data.rows && !isUniqueId(read.data, at);
    const candidate = isUsable ? { ...best, table, read } : undefined;
    const losses = candidate && (await compare(candidate, best));
    if (losses === undefined || !(measureGain(...losses) > minGain)) {
      arena.release(mark);
      continue;
    }
    const column = formatColumnArgument({ name, at });
    notes.push(
      msg`using --${usableAs} ${column}: ${formatGain(...losses)}; --drop ${column} excludes it`,
    );
    best = candidate!;
  }
  return notes.length === 0 ? initial : { ...best, notes: [...(initial.notes ?? []), ...notes] };
}
