// Checks the options of `train`, and reads its hyperparameters and its search for the job.
import { upgradeName } from '../../../base/stored-names/options.ts';
import { configError } from '../../../base/errors.ts';
import { defaultThreads, limitThreadsByMemory } from '../../../base/threads.ts';
import { isDataTable } from '../tables/data-table.ts';
import type { TrainJob } from '../../../jobs/job.ts';
import { createTrainJob } from '../../../jobs/options/create-job.ts';
import { flattenTable, type Options } from '../../../jobs/options/option.ts';
import { launchOptions, searchOptions, trainOptions } from '../../../jobs/options/train-options.ts';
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
  camelCase,
  kebabCase,
  type ModelOptions,
  type OptionSpec,
} from '../../../models/core/options/options.ts';
import { listGivenOptions } from '../estimators/estimator.ts';
import { toOptionValues } from '../options/option-values.ts';
import type { TrainCallOptions, TrainSearchOptions } from './train-options.ts';
import {
  copyOptions,
  rejectConflicts,
  rejectUnknownKeys,
  toKeyTree,
} from '../options/resolve-options.ts';
import { toPath } from '../options/paths.ts';

/** The numbers and choices of a table, by their keys. A value outside their ranges is an error. */
const listRanges = (table: Options): readonly OptionSpec[] =>
  flattenTable(table).flatMap(({ key, type, ...option }) =>
    type === 'integer' || type === 'number' || type === 'choice'
      ? { ...option, name: key, type }
      : [],
  );

function toList(paths: string | readonly string[] = []): readonly string[] {
  if (isDataTable(paths))
    throw configError(
      'train takes the paths of files; pass a table to the fit method of an estimator',
      'a table',
    );
  return [paths ?? []].flat().map((path) => toPath(path, 'train takes the paths or URLs of files'));
}

/** Converts the options of a request to their names on the command line. */
function normalizeOptions({ model: name, options = {} }: TrainCallOptions) {
  const model = catalogue.find((candidate) => candidate.name === name);
  // Users' programs check their options themselves.
  if (model === undefined) return { specs: undefined, options: options as ModelOptions };
  const specs = model.options;
  const names = [...specs, ...listAliasSpecs(specs)].map((spec) => spec.name);
  rejectUnknownKeys(name, options, toKeyTree([...names.map(camelCase), ...names]), (key) => {
    const standard = upgradeName(name, key, camelCase);
    return standard === key ? undefined : `did you mean ${standard}?`;
  });
  rejectConflicts(name, options, Object.fromEntries(names.map((own) => [own, camelCase(own)])));
  const renameKnown = (entries: object, rename: (key: string) => string) =>
    Object.fromEntries(
      Object.entries(entries).map(([key, value]: [string, unknown]) => [
        names.includes(kebabCase(key)) ? rename(key) : key,
        value,
      ]),
    );
  const values = toOptionValues(specs, renameKnown(options, camelCase), { caller: name });
  return { specs, options: renameKnown(values, kebabCase) as ModelOptions };
}

/** Converts the names and the listed values of a search space to those of the command line. */
function normalizeSpace(specs: readonly OptionSpec[], space: TrainSearchOptions<unknown>['space']) {
  const entries = Object.entries(space).map(([key, values]) => {
    const name = renameAlias(specs, kebabCase(key));
    const fallback = specs.find((spec) => spec.name === name)?.default;
    const convert = (value: unknown) => {
      const route = { caller: 'search' };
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

async function createSearch({ model: name, search }: TrainCallOptions) {
  if (search === undefined) return undefined;
  checkOptions(listRanges(searchOptions), search);
  if (typeof search.space !== 'object' || search.space === null) {
    throw configError('search.space must have the values to try', search.space);
  }
  const builtIn = catalogue.find((candidate) => candidate.name === name);
  const model =
    builtIn ?? (await (await import('../../../jobs/custom/user-program.ts')).loadUserModel(name));
  const space = normalizeSpace(builtIn?.options ?? [], search.space);
  return { specs: model.options, search: createSearchSpec(model, { ...search, space }) };
}

/** @throws ERR_CONFIG for an invalid option */
export async function createLibraryJob(given: TrainCallOptions): Promise<TrainJob> {
  // As in the estimator classes, null selects the default.
  const nulls = Object.keys(trainOptions).filter((key) => Reflect.get(given, key) === null);
  const request = copyOptions(given, {
    ...given,
    ...Object.fromEntries(nulls.map((key) => [key, undefined])),
  });
  checkOptions(listRanges({ ...trainOptions, ...launchOptions }), request);
  const { specs, options } = normalizeOptions(request);
  const searching = await createSearch(request);
  const searched = listSearchedValues(searching?.search);
  const twice = listGivenOptions(options).find((name) => name in searched);
  if (twice !== undefined)
    throw configError('an option must be either set or searched', camelCase(twice));
  checkOptions(specs ?? [], options);
  const { model, threads = defaultThreads() } = request;
  const [data, test] = [toList(request.data), toList(request.test)];
  const defaultHoldout =
    (request.group ?? request.time) === undefined ? undefined : { asked: false };
  return createTrainJob(copyOptions(request, { ...request, test }), {
    model,
    specs,
    options,
    data,
    threads: limitThreadsByMemory(threads, request.memory),
    defaultHoldout,
    ...searching,
  });
}
