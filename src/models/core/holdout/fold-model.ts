// Trains a model on one fold of loaded data, for held-out evaluations and searches.
import { concatArrays } from '../../../base/concat.ts';
import { countRecords, type Dataset, type Ratings } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { attachSchema } from '../save/attach-schema.ts';
import { runCheckpointedTrial } from '../train/checkpoint-hooks.ts';
import type { Model, Session, TrainedModel, TrainRequest } from '../model.ts';
import type { ModelOptions } from '../options/options.ts';
import { findRowCells } from './row-cells.ts';
import { takeSubset, type SplitUnits } from './subset.ts';
import type { Split } from '../../splits/attributes.ts';

/** The session of a trial: it reports no progress or warnings, and saves nothing. */
export const muteSession = (session: Session): Session => ({
  ...session,
  arrived: undefined,
  checkpointer: undefined,
  onProgress: () => undefined,
  warn: () => undefined,
  say: () => undefined,
  onEvent: (event, thread) => event.kind !== 'progress' && session.onEvent(event, thread),
});

/** Runs a trial in a muted session that keeps checkpoints, if `session` does. */
export const runMutedTrial = <Result>(
  session: Session,
  name: string,
  run: (muted: Session) => Promise<Result>,
): Promise<Result> =>
  runCheckpointedTrial(session, { name }, ({ checkpointer }) =>
    run({ ...muteSession(session), checkpointer }),
  );

/** Drops the `page` option: the page shows only the model trained on all rows. */
const trialOptions = ({ options }: Pick<TrainRequest<Dataset>, 'options'>): ModelOptions => {
  const { page: _, ...others } = options;
  return others;
};

const listTimes = ({ f64 }: Arena, { blocks }: Ratings) =>
  concatArrays(
    blocks.map(({ time, count }) => f64.subarray(time! / 8, time! / 8 + count)),
    Float64Array,
  );

/** Prepares rows, ratings or documents for splitting, without stratifying by label. */
export function createDivision<Data extends Dataset>(arena: Arena, data: Data): SplitUnits<Data> {
  const all: Dataset = data;
  const dependence =
    all.kind === 'samples'
      ? { groups: all.groups, times: all.times }
      : all.kind === 'ratings' && all.hasTimes && { times: listTimes(arena, all) };
  const cells = all.kind === 'ratings' ? undefined : findRowCells(arena, all);
  return {
    facts: { rows: countRecords(data), ...dependence, cells },
    take: (ids) => takeSubset(arena, data, ids),
  };
}

/** A split, and the function that takes its parts from the data. */
export type Fold<Data> = Split & { take(indices: Int32Array): Data | Promise<Data> };

export type TrainingInput<Data extends Dataset> = {
  readonly model: Pick<Model<Data>, 'train'>;
  readonly request: TrainRequest<Data>;
};

/** Trains on the `train` rows, and passes the model and the held-out rows to `use`. Frees both afterwards. */
export async function withFoldModel<Data extends Dataset, T>(
  session: Session,
  { model, request }: TrainingInput<Data>,
  { take, train, holdout }: Fold<Data>,
  use: (trained: TrainedModel, test: Data) => Promise<T>,
): Promise<T> {
  const { arena } = session.host;
  const mark = arena.mark();
  try {
    const options = trialOptions(request);
    const trial = { ...request, data: await take(train), test: undefined, options };
    const { trained } = await model.train(session, trial);
    // The model needs the column schema to tell whether the numbers are dates.
    return await use(attachSchema(trained, request.data), await take(holdout));
  } finally {
    arena.release(mark);
  }
}
