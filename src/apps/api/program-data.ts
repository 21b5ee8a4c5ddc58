// Copies the data for a user's program into a host's memory. The data is a file, or any input that `fit` accepts.
import type { Row } from '../../models/anywhere/cells.ts';
import { configError } from '../../base/errors.ts';
import { unreadFiles, type Dataset } from '../../engine/dataset/dataset.ts';
import { withRemote } from '../../jobs/job-files.ts';
import { readBoth, withLoaders } from '../../jobs/input.ts';
import { readAs } from '../../jobs/applied-model.ts';
import type { Model, Session, TrainedModel } from '../../models/core/model.ts';
import type { Fitted } from './fitted.ts';
import { placeGiven } from './given.ts';
import { sidesOf } from '../../models/factors/mf/ids.ts';

import { placeTexts } from './lda.ts';
import type { AnyLabel } from './labels.ts';
import type { Numbers } from './matrix.ts';
import { idsOf, placeRatings, triplesOf, type Ratable } from './ratings.ts';
import type { LoadedSamples } from '../../data/load/sample-options.ts';
import { extendRatings } from '../../data/load/extend-ids.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';

/** A file, or rows as objects, rows of numbers, ratings, or texts. */
export type ProgramData = string | Numbers | readonly Row[] | Ratable | readonly string[];

/** A list of labels, or the name of the label column. For rows as objects and rows of numbers. */
export type Target = string | ArrayLike<AnyLabel>;

export type Given = {
  readonly data: ProgramData;
  readonly target?: Target | undefined;
  /** True if predictions are compared with the labels. Rows without a label are then left out. */
  readonly compared?: boolean;
};

/** `known`: the model that predicts the data; absent in training. `from`: the model of a warm start. */
type Asked = Given & {
  readonly known?: { fitted: Fitted; trained: TrainedModel };
  readonly from?: TrainedModel | undefined;
};

type Placed = {
  readonly data: Dataset;
  /** Notes about rows and their columns. */
  readonly read?: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'>;
  /** Class labels in their original types: string, number or boolean. */
  readonly labels?: readonly AnyLabel[];
};

type Destination = {
  readonly session: Session;
  readonly model: Pick<Model<never>, 'input' | 'labels' | 'readsFiles' | 'needsOrigin'>;
};

function readFile({ session, model }: Destination, path: string, { target, known, from }: Asked) {
  const { host, signal } = session;
  if (target !== undefined && typeof target !== 'string') {
    throw configError('target must be the name of a column of the file', typeof target);
  }
  const common = {
    host,
    input: { label: target ?? 'last' },
    labels: model.labels,
    needsOrigin: model.needsOrigin,
  };
  const quiet = { signal, onEvent: () => undefined };
  return withRemote([path], quiet, (rename, hooks) => {
    const paths = [rename(path)];
    const read = async (pool: Parameters<Parameters<typeof withLoaders>[1]>[0]) => {
      const reading = { ...common, hooks, pool };
      if (known !== undefined)
        return readAs(model.input, reading, { paths, trained: known.trained });
      return (await readBoth(model.input, { reading, data: paths, test: [], from })).data;
    };
    return withLoaders(host, read, paths);
  });
}

async function placeTable(
  { session, model }: Destination,
  X: Numbers | readonly Row[],
  { target: y, known, compared, from }: Asked,
): Promise<Placed> {
  const like = known && extractPreprocessing('samples', known.fitted);
  const { labels = 'class', needsOrigin } = model;
  const batch = from && {
    like: extractPreprocessing('samples', from),
    extend: true,
    compared: true,
  };
  const placed = await placeGiven(
    session,
    { X, y },
    { labels, like, compared, needsOrigin, ...batch },
  );
  const { data, read, classes } = placed;
  const isClass = like === undefined && labels === 'class' && y !== undefined;
  return { data, read, ...(isClass && { labels: classes }) };
}

function placePairs({ session }: Destination, given: Ratable, { known, from }: Asked): Placed {
  const triples = triplesOf(given);
  const sides = known
    ? sidesOf(known.fitted)
    : { users: idsOf(triples.users, 'users'), items: idsOf(triples.items, 'items') };
  const { arena } = session.host;
  const data = placeRatings(arena, triples, sides);
  return { data: from ? extendRatings(arena, data, extractPreprocessing('ratings', from)) : data };
}

/** Copies data in the form that the program needs. @throws ERR_CONFIG, ERR_DATA */
export async function placeData(place: Destination, asked: Asked): Promise<Placed> {
  const { data, known, from } = asked;
  const { session, model } = place;
  if (model.readsFiles === true) {
    if (typeof data === 'string') return { data: unreadFiles([data]) };
    throw configError('data must be a file, which the program reads itself', typeof data);
  }
  if (typeof data === 'string') return { data: await readFile(place, data, asked) };
  if (model.input === 'ratings') return placePairs(place, data as Ratable, asked);
  if (model.input === 'corpus') {
    const like = known && { like: extractPreprocessing('corpus', known.fitted) };
    const batch = from && { like: extractPreprocessing('corpus', from), extend: true };
    const options = { signal: session.signal, ...like, ...batch };
    return { data: await placeTexts(session.host, data as readonly string[], options) };
  }
  if (known === undefined && asked.target === undefined && model.labels !== 'none') {
    throw configError('target must have the labels, or the name of their column', 'none');
  }
  const rows = data as Numbers | readonly Row[];
  return placeTable(place, rows, asked);
}
