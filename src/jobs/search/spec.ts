// The hyperparameter search of a train job, as plain data, and its checks.
import { upgradeName, upgradeRunName } from '../../base/stored-names/options.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { parseBudget } from '../../base/seconds.ts';
import { didYouMean } from '../../base/suggest.ts';
import { checkOptions } from '../../models/core/options/check-option.ts';
import { toMetricKey } from '../../models/core/options/metrics.ts';
import type { ScalarOptions, OptionSpec } from '../../models/core/options/options.ts';
import { runOptions } from '../../models/core/options/run-options.ts';
import type { WrittenOptions } from '../../models/core/options/written-options.ts';
import {
  chooseMethod,
  isRange,
  resolveSpace,
  type Sampling,
  type Space,
} from '../../models/search/space.ts';
import { searchOptions } from '../options/train-options.ts';

export type SearchSpec = Omit<Sampling, 'randomState'> & {
  /** Keyed by the options' command-line names. */
  readonly space: Space<ScalarOptions[string]>;
  readonly folds: number;
  /** The metric's key in evaluations, such as `logLoss`. */
  readonly by?: string | undefined;
};

/** Options that name a file or a column, or decide what the labels are. The data is read once, so they are fixed. */
const fixedOptions = [
  'task',
  'group',
  'sample-weight',
  'exposure',
  'base-margin',
  'validation',
  'centers',
  'page',
];

const searchableRunOptions = ['max-iter', 'tol'];

type SearchedModel = { readonly name: string; readonly options: readonly OptionSpec[] };

/** The option that a search may vary under this name. @throws ERR_CONFIG if there is none */
export function findSearchableOption(model: SearchedModel, name: string): OptionSpec {
  if (model.name === 'auto') {
    const rule = msg`--search cannot be combined with auto, which chooses its own candidates`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nname a model, such as boosting`);
  }
  const searchable = [
    ...model.options.filter((option) => !fixedOptions.includes(option.name)),
    ...runOptions.filter((option) => searchableRunOptions.includes(option.name)),
  ];
  const found = searchable.find((option) => option.name === name);
  if (found !== undefined) return found;
  const names = searchable.map((option) => option.name);
  const rule = msg`--search cannot vary "${name}" of ${model.name}${didYouMean(upgradeRunName(upgradeName(model.name, name)), names)}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nit can vary ${names.join(', ')}`);
}

type SearchValues = Pick<SearchSpec, 'space'> &
  Omit<WrittenOptions<typeof searchOptions>, 'budget'> & { readonly budget?: number | string };

/** Checks a search against the options of its model, and fills in the defaults. @throws ERR_CONFIG */
export function createSearchSpec(model: SearchedModel, settings: SearchValues): SearchSpec {
  const { nIter: trials, cv: folds = searchOptions.cv.default, scoring, budget } = settings;
  const space = resolveSpace(settings.space, (name) => findSearchableOption(model, name));
  for (const [name, values] of Object.entries(space)) {
    const option = findSearchableOption(model, name);
    for (const value of isRange(values) ? [values.min, values.max] : values) {
      checkOptions([option], { [name]: value });
    }
  }
  const { method = chooseMethod(space, trials) } = settings;
  if (method === 'grid' && trials !== undefined) {
    const rule = msg`--search-trials is for a random search or halving: a grid tries all combinations`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nleave it out`);
  }
  const budgetSeconds = parseBudget('search.budget', budget);
  return { space, method, trials, folds, by: scoring && toMetricKey(scoring), budgetSeconds };
}

/** One value of each searched option. Defaults that depend on the given options treat these as given. */
export const listSearchedValues = (search: SearchSpec | undefined): ScalarOptions =>
  Object.fromEntries(
    Object.entries(search?.space ?? {}).map(([name, values]) => {
      return [name, isRange(values) ? values.min : values[0]!];
    }),
  );
