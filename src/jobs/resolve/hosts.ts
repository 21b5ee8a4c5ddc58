// On several hosts, rank 0 runs the trials of a small table alone and broadcasts their results, so that the hosts train
// the same model as one host would.
import { broadcast } from '../../base/collective.ts';
import { countEntries } from '../../models/core/train/run.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { needsPenaltyTrial } from './penalty.ts';
import { suitsTrial, unlessRefused, type WithData } from './scorer.ts';

/** A larger table may be on several hosts because it is too large for one. */
const maxRows = 50_000;
/** With more values, only the penalty is worth a second reading of the table. */
export const maxSharedTrialValues = 2e6;

type Resolve<Read> = (
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
) => Promise<TrainingSetup<Read>>;

/** The setup that the trials have chosen; undefined if they have changed nothing. All hosts must call this. */
export async function runTrialsOnRankZero<Read extends WithData>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
  resolve: Resolve<Read>,
): Promise<TrainingSetup<Read> | undefined> {
  const { session, readAlone } = context;
  const { data } = initial.read;
  const isSmall = suitsTrial(context, data) && data.rows <= maxRows;
  if (!readAlone || !isSmall) return undefined;
  const { arena } = session.host;
  const chosen = await broadcast(session.world, async () => {
    const isLarge = countEntries(data) > maxSharedTrialValues;
    if (isLarge && !needsPenaltyTrial(context, data, initial.options)) return null;
    const mark = arena.mark();
    const alone = await unlessRefused(readAlone());
    const setup = alone && (await resolve(alone.context, { ...initial, read: alone.read }));
    arena.release(mark);
    if (!setup?.notes?.length) return null;
    const { read: _, table, ...choices } = setup;
    return { ...choices, ...(table !== initial.table && { table }) };
  });
  if (chosen === null) return undefined;
  const { options, table = initial.table } = chosen;
  const read = 'table' in chosen ? await context.reload({ options, table }) : initial.read;
  return { ...chosen, table, read };
}
