// Checks the options of `train`, and converts them to the job that the command line would make.
import { listImpliedOptions, upgradeOptions } from '../../../base/compat/options.ts';
import { configError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { parseBudget } from '../../../base/seconds.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { createPolicy } from '../../../engine/parameter-server/freshness.ts';
import { defaultSendOptions } from '../../../engine/runtime/plan.ts';
import { isDataTable } from '../tables/data-table.ts';
import { formats } from '../../../data/probe/shapes.ts';
import { parseDelimiter, parseEncoding } from '../../../jobs/read/file-options.ts';
import type { InputOptions, TrainJob } from '../../../jobs/job.ts';
import {
  createSearchSpec,
  listSearchedValues,
  type SearchSpec,
} from '../../../jobs/search/spec.ts';
import { catalogue } from '../../../models/catalogue.ts';
import { toOptionText } from '../../../base/option-text.ts';
import { listAliasSpecs, renameAlias } from '../../../models/core/options/aliases.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import {
  listDefaults,
  camelCase,
  choice,
  integer,
  kebabCase,
  number,
  text,
  type ModelOptions,
  type OptionSpec,
} from '../../../models/core/options/options.ts';
import { toMetricKey } from '../../../models/core/options/metrics.ts';
import { runTable } from '../../../models/core/options/run-options.ts';
import { searchMethods } from '../../../models/search/space.ts';
import { listGivenOptions } from '../estimators/estimator.ts';
import { resolveCheckpoint } from '../options/checkpoint.ts';
import { toOptionValues } from '../options/option-values.ts';
import { toThresholdSpec } from '../options/threshold.ts';
import type { TrainCallOptions, TrainSearchOptions } from './train-options.ts';
import { resolveOptions, toKeyTree } from '../options/resolve-options.ts';

const folds = integer('', { min: 2, max: 100 });
const seconds = number('', { above: 0, max: 2_000_000 });

/** The ranges of numbers and choices, by their names in the library. */
const rules: readonly OptionSpec[] = Object.entries({
  ...runTable,
  format: choice('', formats),
  crossValidate: folds,
  timeGap: integer('', { min: 0 }),
  partitions: integer('', { min: 1 }),
  pushTimeout: seconds,
  port: integer('', { min: 1, max: 65535 }),
  maxRestarts: integer('', { min: 0, max: 1000 }),
  spares: integer('', { min: 0, max: limits.hostsMax - 1 }),
  minHosts: integer('', { min: 1, max: limits.hostsMax }),
  joinTimeout: seconds,
  linkRate: number('', { above: 0 }),
  sendOrder: choice('', ['magnitude', 'random', 'first']),
  deltaEncoding: choice('', ['full', 'f16', 'bf16']),
}).map(([name, option]) => ({ name, ...option }));

const searchRules: readonly OptionSpec[] = [
  { name: 'method', ...choice('', searchMethods) },
  { name: 'scoring', ...text('', { placeholder: 'METRIC' }) },
  { name: 'cv', ...folds },
];

function toList(paths: string | readonly string[] = []): readonly string[] {
  if (isDataTable(paths))
    throw configError(
      'train takes the paths of files; pass a table to the fit method of an estimator',
      'a table',
    );
  return typeof paths === 'string' ? [paths] : paths;
}

/** The fields that have a value. */
const omitUndefined = <T extends object>(fields: T) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [Name in keyof T]?: Exclude<T[Name], undefined>;
  };

/** Converts the options of a request to their names on the command line. */
function normalizeOptions({ model: name, options: given = {}, search }: TrainCallOptions) {
  const model = catalogue.find((candidate) => candidate.name === name);
  // Users' programs check their options themselves.
  if (model === undefined) return { specs: [], options: given as ModelOptions };
  const specs = model.options;
  const options: typeof given = {
    ...upgradeOptions(name, given, camelCase),
    ...listImpliedOptions(name, { ...given, ...search?.space }),
  };
  const names = [...specs, ...listAliasSpecs(specs)].map((spec) => spec.name);
  resolveOptions(name, options, toKeyTree([...names.map(camelCase), ...names]));
  const renameKnown = (entries: object, rename: (key: string) => string) =>
    Object.fromEntries(
      Object.entries(entries).map(([key, value]: [string, unknown]) => [
        names.includes(kebabCase(key)) ? rename(key) : key,
        value,
      ]),
    );
  const values = toOptionValues(specs, renameKnown(options, camelCase), {
    caller: name,
    isStrict: false,
  });
  return { specs, options: renameKnown(values, kebabCase) as ModelOptions };
}

function createInput(request: TrainCallOptions): InputOptions {
  const { label = 'last', format, delimiter, header, encoding, sheet, table, imageSize } = request;
  const opening = omitUndefined({
    encoding: encoding && parseEncoding(encoding),
    sheet: sheet?.toString(),
    tidy: request.tidy,
  });
  return {
    label: String(label),
    ...omitUndefined({
      format,
      header,
      table,
      imageSize,
      columns: request.ratings,
      corpus: request.texts,
    }),
    ...(delimiter !== undefined && { delimiter: parseDelimiter(delimiter) }),
    ...(Object.keys(opening).length > 0 && { opening }),
  };
}

/** Unlike the command line, the library holds out no rows unless an option asks for it. */
function createEvaluation(
  request: TrainCallOptions,
): Pick<TrainJob, 'test' | 'apart' | 'heldBack' | 'wish'> {
  const { testSize: share, crossValidate, group, time, timeGap: gap } = request;
  const test = toList(request.test);
  const wish = toThresholdSpec(request);
  if (share !== undefined && !(share > 0 && share < 1)) {
    throw configError('testSize must be between 0 and 1', share);
  }
  const split = omitUndefined({ share, folds: crossValidate });
  // Costs are tuned on held-out rows, also if there is a test set.
  const ways = Object.keys(split).length + Number(test.length > 0 && wish.costs === undefined);
  if (ways > 1) throw configError('give only one of test, testSize and crossValidate', ways);
  const apart = omitUndefined({ group, time });
  const isApart = Object.keys(apart).length > 0;
  const asked = Object.keys(split).length > 0 || (wish.costs ?? gap) !== undefined;
  return {
    test,
    ...(isApart && { apart }),
    ...((asked || (isApart && test.length === 0)) && {
      heldBack: { ...split, ...omitUndefined({ gap }), asked },
    }),
    ...(Object.keys(wish).length > 0 && { wish }),
  };
}

/** Converts the names and the listed values of a search space to those of the command line. */
function normalizeSpace(specs: readonly OptionSpec[], space: TrainSearchOptions<unknown>['space']) {
  const entries = Object.entries(space).map(([key, values]) => {
    const name = renameAlias(specs, kebabCase(key));
    const fallback = specs.find((spec) => spec.name === name)?.default;
    const convert = (value: unknown) => {
      const route = { caller: 'search', isStrict: true };
      const { [camelCase(name)]: own = fallback, ...others } = toOptionValues(
        specs,
        { [camelCase(name)]: value },
        route,
      );
      // A search varies one option at a time, and reports its values as text.
      return Object.keys(others).length > 0 ? value : toOptionText(own ?? value);
    };
    return [name, Array.isArray(values) ? values.map(convert) : values];
  });
  return Object.fromEntries(entries) as SearchSpec['space'];
}

async function createSearch({
  model: name,
  search,
}: TrainCallOptions): Promise<TrainJob['search']> {
  if (search === undefined) return undefined;
  checkOptions(searchRules, search);
  const { space, method, nIter: trials, cv: folds, scoring, budget } = search;
  if (typeof space !== 'object' || space === null) {
    throw configError('search.space must have the values to try', space);
  }
  const builtIn = catalogue.find((candidate) => candidate.name === name);
  const model =
    builtIn ?? (await (await import('../../../jobs/custom/user-program.ts')).loadUserModel(name));
  return createSearchSpec(model, {
    space: normalizeSpace(builtIn?.options ?? [], upgradeOptions(name, space)),
    method,
    trials,
    folds,
    by: scoring && toMetricKey(scoring),
    budgetSeconds: parseBudget('search.budget', budget),
  });
}

/** @throws ERR_CONFIG for an invalid option */
export async function createTrainJob(request: TrainCallOptions): Promise<TrainJob> {
  // As in the estimator classes, null selects the default.
  const [maxIter, tol, randomState] = [request.maxIter, request.tol, request.randomState].map(
    (value) => value ?? undefined,
  );
  checkOptions(rules, { ...request, maxIter, tol, randomState });
  const { threads } = request;
  const { specs, options } = normalizeOptions(request);
  const search = await createSearch(request);
  const searched = listSearchedValues(search);
  const twice = listGivenOptions(options).find((name) => name in searched);
  if (twice !== undefined)
    throw configError('an option must be either set or searched', camelCase(twice));
  const given = { ...options, ...searched };
  checkOptions(specs, given);
  const { fallbackOut, warmStart, memory, spill, record, check, pushTimeout, linkRate } = request;
  const sending = omitUndefined({
    bytesPerSecond: linkRate && (linkRate * 1e6) / 8,
    early: request.sendEarly,
    order: request.sendOrder,
    encoding: request.deltaEncoding,
  });
  return {
    command: 'train',
    model: request.model,
    data: toList(request.data),
    out: request.out,
    threads: threads ?? defaultThreads(),
    // A replay needs the same number of threads.
    ...(record === undefined && { byWork: threads === undefined }),
    byHosts: specs.length > 0 && request.staleness === undefined,
    ...(request.staleness !== undefined && { stalenessCap: request.staleness }),
    ...createPolicy(request.consistency, request.staleness),
    partitions: request.partitions,
    passes: maxIter,
    tolerance: tol,
    seed: randomState ?? 1,
    audit: request.audit ?? false,
    pushTimeoutMs: pushTimeout === undefined ? limits.pushTimeoutMs : pushTimeout * 1000,
    input: createInput(request),
    options: { ...listDefaults(specs), ...given },
    ...(specs.length > 0 && { typed: listGivenOptions(given) }),
    sending: { ...defaultSendOptions, ...sending },
    ...omitUndefined({
      fallbackOut,
      warmStart,
      memory,
      spill,
      record,
      search,
      rebalance: request.rebalance,
    }),
    ...(check === true && { check }),
    ...resolveCheckpoint(request.checkpoint),
    ...createEvaluation(request),
  };
}
