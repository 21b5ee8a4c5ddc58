// Builds the job of a training from its options, for the command line, `train()` and the training page.
import { configError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { kebabCase } from '../../base/name-case.ts';
import { omitUndefined, optionalGroup } from '../../base/optional-fields.ts';
import { isProgramPath } from '../../base/program-path.ts';
import type { TableOptions } from '../../data/load/sample-options.ts';
import { createPolicy } from '../../engine/parameter-server/freshness.ts';
import {
  listDefaults,
  type ModelOptions,
  type OptionSpec,
} from '../../models/core/options/options.ts';
import { runSettings } from '../../models/core/options/unused.ts';
import type { WrittenOptions } from '../../models/core/options/written-options.ts';
import type { InputOptions, TrainJob } from '../job.ts';
import { parseDelimiter, parseEncoding } from '../read/file-options.ts';
import { listSearchedValues } from '../search/spec.ts';
import type { readOptions } from './input-options.ts';
import { resolveCheckpoint, toThresholdSpec, type CheckpointValues } from './shared-fields.ts';
import { resourceOptions, savingOptions, trainOptions } from './train-options.ts';
import { addSources } from '../../models/core/settings/sources.ts';

/** The input options that the user gave, as the library takes them. */
export type ReadValues = WrittenOptions<typeof readOptions> & {
  /** Overrides the inferred column types, and selects the feature columns. Default: the types are inferred. */
  readonly table?: TableOptions;
  /** The user, item and rating columns of a ratings file, by name or index. Default: detected. */
  readonly ratings?: NonNullable<InputOptions['columns']>;
  /** Tokenization, vocabulary and columns of a text corpus. Default: detected. */
  readonly texts?: NonNullable<InputOptions['corpus']>;
};

/** Likewise, all options of a training, without aliases. */
export type TrainValues = ReadValues &
  WrittenOptions<typeof trainOptions> & {
    readonly testSize?: number;
    readonly checkpoint?: CheckpointValues;
  };

/** What a caller decides, or reads by a syntax of its own. */
type TrainRequest = Pick<TrainJob, 'model' | 'data' | 'threads'> & {
  /** The model's options. Undefined for a user's program that has not been loaded. */
  readonly specs: readonly OptionSpec[] | undefined;
  /** The hyperparameters that the user gave. */
  readonly options: ModelOptions;
  readonly search?: TrainJob['search'];
  /** A given number of threads is an upper limit, as the default is. In the library it is exact. */
  readonly isThreadLimit?: boolean;
  /** The rows to hold out if there is no test set, and no option asks for any. Default: none. */
  readonly defaultHoldout?: TrainJob['holdout'];
};

/** @throws ERR_CONFIG */
export function createInputOptions(values: ReadValues): InputOptions {
  const { format, delimiter, header, encoding, sheet, tidy, table, imageSize } = values;
  const opening = { encoding: encoding && parseEncoding(encoding), sheet: sheet?.toString(), tidy };
  return {
    label: String(values.label ?? 'last'),
    ...omitUndefined({ format, header, table, imageSize }),
    ...omitUndefined({ columns: values.ratings, corpus: values.texts }),
    ...(delimiter !== undefined && { delimiter: parseDelimiter(delimiter) }),
    ...optionalGroup('opening', opening),
  };
}

/** Chooses the rows that a model is evaluated on. */
function createEvaluation(values: TrainValues, { defaultHoldout, model, search }: TrainRequest) {
  const { testSize: share, crossValidate: folds, group, time, timeGap: gap } = values;
  const test = [values.test ?? []].flat();
  const wish = toThresholdSpec(values);
  if (share !== undefined && !(share > 0 && share < 1))
    throw configError('testSize must be between 0 and 1', share);
  if (share !== undefined && folds !== undefined) {
    const rule = 'only one way of splitting the data can be used';
    throw new SystemError('ERR_CONFIG', msg`${rule}\nuse either --test N% or --cross-validate K`);
  }
  // Costs are tuned on held-out rows, also if there is a test set.
  if ((share ?? folds) !== undefined && test.length > 0 && wish.costs === undefined) {
    const option = folds === undefined ? msg`--test N%` : msg`--cross-validate`;
    const rule = msg`with --test FILE, the test set is exactly that file`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nremove ${option} or the file`);
  }
  const isAsked = (share ?? folds ?? wish.costs ?? gap) !== undefined;
  // Test rows take no part in a choice of the model, so a caller that shows no report would get another winner.
  const chooses = (search !== undefined || model === 'auto') && values.record === undefined;
  const byDefault = defaultHoldout ?? (chooses ? { asked: false } : undefined);
  const unasked = test.length === 0 ? byDefault : undefined;
  const holdout = isAsked ? { ...omitUndefined({ share, folds, gap }), asked: true } : unasked;
  return {
    test,
    ...optionalGroup('apart', { group, time }),
    ...(holdout && { holdout }),
    ...optionalGroup('wish', wish),
  };
}

/** Searched options count as given. A user's program adds its own defaults. */
function createModelFields(values: TrainValues, { model, specs, options, search }: TrainRequest) {
  const searched = listSearchedValues(search);
  const declared = Object.entries(searched).filter(([name]) =>
    specs?.some((spec) => spec.name === name),
  );
  const given = { ...options, ...Object.fromEntries(declared) };
  const { table, imageSize, ratings, texts, group, randomState } = values;
  const run = Object.fromEntries(runSettings.map((key) => [key, values[key]]));
  const listFlags = (keyed: object) => Object.keys(omitUndefined(keyed)).map(kebabCase);
  const names = [
    ...listFlags(run),
    ...Object.keys(omitUndefined({ ...given, ...searched })),
    ...listFlags({ ...table, imageSize, ...ratings, ...texts, group, randomState }),
  ];
  const isBuiltIn = specs !== undefined && !isProgramPath(model);
  return {
    options: { ...(isBuiltIn && listDefaults(specs)), ...given },
    byHosts: isBuiltIn && values.staleness === undefined,
    ...(specs && { sources: addSources({}, names, 'user') }),
  };
}

/** The options of these tables are fields of the job as they are. */
const fieldOptions = { ...savingOptions, ...resourceOptions };

/** Each value must be within its declared range. @throws ERR_CONFIG for options that exclude each other */
export function createTrainJob(values: TrainValues, request: TrainRequest): TrainJob {
  const { model, data, threads, search, isThreadLimit = false } = request;
  const { record, rebalance, staleness, linkRate } = values;
  const { pushTimeout, randomState, sendOrder, deltaEncoding } = trainOptions;
  const keys = Object.keys(fieldOptions) as (keyof typeof fieldOptions)[];
  const fields: Pick<TrainValues, (typeof keys)[number]> = Object.fromEntries(
    keys.map((key) => [key, values[key]]),
  );
  return {
    command: 'train',
    model,
    data,
    out: undefined,
    partitions: undefined,
    ...omitUndefined({ ...fields, record, rebalance, search, stalenessCap: staleness }),
    threads,
    // A recorded run uses all its threads, since a replay needs the same number.
    ...(record === undefined && { byWork: values.threads === undefined || isThreadLimit }),
    ...createPolicy(values.consistency, staleness),
    maxIter: values.maxIter,
    tol: values.tol,
    randomState: values.randomState ?? randomState.default,
    audit: values.audit ?? false,
    ...(values.check === true && { check: true }),
    pushTimeoutMs: (values.pushTimeout ?? pushTimeout.default) * 1000,
    input: createInputOptions(values),
    sending: {
      bytesPerSecond: linkRate && (linkRate * 1e6) / 8,
      early: values.sendEarly ?? false,
      order: values.sendOrder ?? sendOrder.default,
      encoding: values.deltaEncoding ?? deltaEncoding.default,
    },
    ...resolveCheckpoint(values.checkpoint),
    ...createModelFields(values, request),
    ...createEvaluation(values, request),
  };
}
