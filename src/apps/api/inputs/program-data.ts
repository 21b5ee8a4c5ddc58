// Copies the data for a user's program into a host's memory. The data is a file, or any input that `fit` accepts.
import { explainOrigin } from '../../../models/core/prepare/origin.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import { configError } from '../../../base/errors.ts';
import { createFileOnlySamples, type Dataset } from '../../../engine/dataset/dataset.ts';
import { withRemote } from '../../../jobs/read/job-files.ts';
import { readTrainAndTest, withLoaders } from '../../../jobs/read/input.ts';
import { readForModel } from '../../../jobs/apply/applied-model.ts';
import type { Model, Session, TrainedModel } from '../../../models/core/model.ts';
import { copyModelFromHost, type Fitted } from '../fitted/fitted.ts';
import { loadInput } from './input-data.ts';
import { readIdMaps } from '../../../models/factors/mf/ids.ts';

import { loadTexts } from './texts.ts';
import type { ClassLabel } from './labels.ts';
import type { Numbers } from './matrix.ts';
import { loadRatings } from './ratings.ts';
import { readRatings, type Ratable } from './rating-rows.ts';
import type { LoadedSamples } from '../../../data/load/sample-options.ts';
import { extendRatings } from '../../../data/load/extend-ids.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import { captureData, captureLabels } from './capture-input.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { tableInternals } from '../tables/data-table.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';

/** A file, or rows as objects, rows of numbers, ratings, or texts. */
export type ProgramData = string | Numbers | readonly Row[] | Ratable | readonly string[];

/** A list of labels, or the name of the label column. For rows as objects and rows of numbers. */
export type Target = string | ArrayLike<ClassLabel>;

export type ProgramInput = {
  readonly data: ProgramData;
  readonly target?: Target | undefined;
  /** True if predictions are compared with the labels. Rows without a label are then left out. */
  readonly compared?: boolean;
};

/** The arrays of an input as they are at the call. */
export const captureProgramInput = (input: ProgramInput, options: FitOptions): ProgramInput => ({
  ...input,
  data: captureData(input.data, options),
  target: captureLabels(input.target, options),
});

/** `known`: the model that predicts the data; absent in training. `from`: the model of a warm start. */
type LoadRequest = ProgramInput & {
  readonly known?: { fitted: Fitted; trained: TrainedModel };
  readonly from?: TrainedModel | undefined;
  readonly table?: FitOptions['table'];
};

type LoadedProgramData = {
  readonly data: Dataset;
  /** Notes about rows and their columns. */
  readonly read?: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'>;
  /** Class labels in their original types: string, number or boolean. */
  readonly labels?: readonly ClassLabel[];
};

type Destination = {
  readonly session: Session;
  readonly model: Pick<Model<never>, 'input' | 'labels' | 'readsFiles' | 'needsOrigin'>;
};

function readFile(
  { session, model }: Destination,
  path: string,
  { target, known, from, table }: LoadRequest,
) {
  const { host, signal } = session;
  if (target !== undefined && typeof target !== 'string') {
    throw configError('target must be the name of a column of the file', typeof target);
  }
  const common = {
    host,
    input: { label: target ?? 'last', table },
    labels: model.labels,
    needsOrigin: explainOrigin(model, {}),
    values: 'optional' as const,
    keepsEvents: true,
  };
  const quiet = { signal, onEvent: () => undefined };
  return withRemote([path], quiet, (rename, hooks) => {
    const paths = [rename(path)];
    const read = async (pool: Parameters<Parameters<typeof withLoaders>[1]>[0]) => {
      const readContext = { ...common, hooks, pool };
      if (known !== undefined)
        return readForModel(model.input, readContext, { paths, trained: known.trained });
      return (await readTrainAndTest(model.input, { readContext, data: paths, test: [], from }))
        .data;
    };
    return withLoaders(host, read, paths);
  });
}

async function loadTable(
  { session, model }: Destination,
  X: Numbers | readonly Row[],
  { target: y, known, compared, from, table }: LoadRequest,
): Promise<LoadedProgramData> {
  const like = known && extractPreprocessing('samples', known.fitted);
  const [{ labels = 'class' }, needsOrigin] = [model, explainOrigin(model, {})];
  const batch = from && {
    like: extractPreprocessing('samples', from),
    extend: true,
    compared: true,
  };
  const loaded = await loadInput(
    session,
    { X, y },
    { labels, like, compared, needsOrigin, table, ...batch },
  );
  const { data, read, classes } = loaded;
  const isClass = like === undefined && labels === 'class' && y !== undefined;
  return { data, read, ...(isClass && { labels: classes }) };
}

async function loadPairs(
  { session }: Destination,
  ratings: Ratable,
  { known, from }: LoadRequest,
): Promise<LoadedProgramData> {
  const arrays = await readRatings(ratings, {
    signal: session.signal,
    withRatings: true,
    copy: false,
  });
  const warmStart =
    from &&
    readIdMaps(await runCooperatively(copyModelFromHost(session.host, from), session.signal));
  const encoding = known ? { known: readIdMaps(known.fitted) } : { warmStart };
  const loaded = await loadRatings(session, arrays, encoding);
  const areEvents = known === undefined && arrays.ratings === undefined;
  const data = { ...loaded.data, ...(areEvents && { areEvents }) };
  const { arena } = session.host;
  return { data: from ? extendRatings(arena, data, extractPreprocessing('ratings', from)) : data };
}

/** Copies data in the form that the program needs. @throws ERR_CONFIG, ERR_DATA */
export async function loadProgramData(
  destination: Destination,
  request: LoadRequest,
): Promise<LoadedProgramData> {
  const { data, known, from } = request;
  const { session, model } = destination;
  if (model.readsFiles === true) {
    if (typeof data === 'string') return { data: createFileOnlySamples([data]) };
    throw configError('data must be a file, which the program reads itself', typeof data);
  }
  if (typeof data === 'string') return { data: await readFile(destination, data, request) };
  if (model.input === 'ratings') return loadPairs(destination, data as Ratable, request);
  if (model.input === 'corpus') {
    const like = known && { like: extractPreprocessing('corpus', known.fitted) };
    const batch = from && { like: extractPreprocessing('corpus', from), extend: true };
    const options = { signal: session.signal, ...like, ...batch };
    const texts = tableInternals.get(data)?.listTexts() ?? (data as readonly string[]);
    return { data: await loadTexts(session.host, texts, options) };
  }
  if (known === undefined && request.target === undefined && model.labels !== 'none') {
    throw configError('target must be the labels, or the name of the label column', 'none');
  }
  const rows = data as Numbers | readonly Row[];
  return loadTable(destination, rows, request);
}
