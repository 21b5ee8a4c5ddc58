// The options that are drawn for an estimator: those of the table of invariances, and the commonest numeric ones.
import { camelCase } from '../../../../src/base/name-case.ts';
import { variants, type Task } from '../variants.ts';
import type { Options, Role, Subject } from './exports.ts';
import { logLoss, squaredError } from '../../../helpers/objectives.ts';

const tasks: Readonly<Record<Role, readonly Task[]>> = {
  classifier: ['binary', 'multiclass'],
  projection: ['binary', 'multiclass'],
  regressor: ['regression'],
  ratings: ['regression'],
  ranker: ['ranking'],
  unsupervised: ['unsupervised'],
  texts: ['unsupervised'],
};

const commonOptions: readonly Options[] = [
  { alpha: 0.05 },
  { C: 0.3 },
  { C: 1000 },
  { minSamplesLeaf: 5 },
  { maxDepth: 2 },
  { ccpAlpha: 1000 },
  { threshold: 0.2 },
  { classWeight: 'balanced' },
  { nNeighbors: 3 },
  { nClusters: 5 },
  { withMean: false },
  { featureRange: [-1, 1] },
  { quantileRange: [10, 90] },
  { degree: 3 },
  { strategy: 'most_frequent' },
];

/** Options that the command line has no text for. */
function listBoostingChoices({ model, role }: Subject): readonly Options[] {
  if (model !== 'boosting' || role === 'ranker') return [];
  if (role === 'classifier') return [{ objective: logLoss }];
  return [{ objective: squaredError }, { quantile: [0.2, 0.5, 0.8] }];
}

/** Turns `--max-depth 4 --no-bias` into `{ maxDepth: 4, bias: false }`. */
function parseOptions(text: string): Options {
  const entries = [...text.matchAll(/--(no-)?([\w-]+)(?: (?!--)(?:"(.*?)"|(\S+)))?/g)].map(
    ([, no, name, quoted, word]) => {
      const value = quoted ?? word;
      const parsed = Number.isNaN(Number(value)) ? value : Number(value);
      return [name!.length > 1 ? camelCase(name!) : name!, parsed ?? no === undefined] as const;
    },
  );
  return Object.fromEntries(entries);
}

const listVariants = ({ model }: Subject) => variants.filter((one) => one.model.name === model);

const filterEntries = (options: Options, keeps: (key: string, value: unknown) => boolean) =>
  Object.fromEntries(Object.entries(options).filter(([key, value]) => keeps(key, value)));

/** Sizes that suit small tables. */
export function listSizes(subject: Subject): Options {
  if (subject.model === 'auto') return { budget: '0.5s' };
  if (subject.model === 'ensemble') return {};
  const grid = subject.name.endsWith('CV') && { cv: 3, Cs: [0.01, 1, 100] };
  const sizes = { ...parseOptions(listVariants(subject)[0]?.options ?? ''), ...grid };
  return filterEntries(sizes, (key, value) => subject.accepts({ [key]: value }));
}

/** The options that select another code path, and as many again that users set most. */
export function listChoices(subject: Subject): readonly (readonly Options[])[] {
  const sizes = listSizes(subject);
  const own = listVariants(subject)
    .filter(({ task }) => tasks[subject.role].includes(task))
    .map(({ options }) => parseOptions(options))
    .map((options) => filterEntries(options, (key, value) => sizes[key] !== value));
  if (subject.model === 'auto') own.push({ ensemble: true });
  return [subject.choices ?? own, commonOptions, listBoostingChoices(subject)]
    .map((list) => list.filter((one) => Object.keys(one).length > 0 && subject.accepts(one)))
    .filter((list) => list.length > 0);
}
