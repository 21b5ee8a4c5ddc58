// Warns about unknown options. They are not errors, because existing programs must keep running.
import { findNearestWord } from '../../base/suggest.ts';
import type { OptionTable } from '../../models/core/options.ts';
import type { FitOptions } from './estimator.ts';

export type EstimatorSpec = {
  readonly name: string;
  readonly table: OptionTable;
  /** Valid options that are not in the table. */
  readonly more?: readonly string[];
};

const commonOptions: Readonly<Record<keyof FitOptions, true>> = {
  threads: true,
  seed: true,
  passes: true,
  tolerance: true,
  consistency: true,
  staleness: true,
  warmStart: true,
  table: true,
  memory: true,
  signal: true,
  onProgress: true,
  onMessage: true,
};

/**
 * Maps other libraries' option names, in lower case, to our equivalents. The warning suggests the first equivalent that
 * the model supports.
 */
const foreignAliases: Readonly<Record<string, readonly string[]>> = {
  alpha: ['lambda'],
  batchsize: ['batchSize'],
  c: ['lambda'],
  cv: ['folds'],
  earlystoppingrounds: ['patience'],
  epochs: ['passes'],
  eta: ['learningRate'],
  fitintercept: ['intercept'],
  hiddenlayersizes: ['layers'],
  k: ['clusters', 'neighbours', 'topics', 'rank', 'components'],
  lr: ['learningRate'],
  maxdepth: ['depth'],
  maxfeatures: ['tries'],
  maxiter: ['passes'],
  maxleafnodes: ['leaves'],
  mindatainleaf: ['minLeaf'],
  minsamplesleaf: ['minLeaf'],
  nclusters: ['clusters'],
  ncomponents: ['components', 'topics', 'rank', 'atoms'],
  nestimators: ['trees'],
  ninit: ['restarts'],
  njobs: ['threads'],
  nneighbors: ['neighbours'],
  numleaves: ['leaves'],
  randomstate: ['seed'],
  reglambda: ['lambda'],
  subsample: ['sample'],
  tol: ['tolerance'],
};

const warned = new Set<string>();

function suggestOption(name: string, known: readonly string[]): string | undefined {
  const normalized = name.replace(/[_-]/g, '').toLowerCase();
  const same = known.find((option) => option.toLowerCase() === normalized);
  const others = Object.hasOwn(foreignAliases, normalized) ? foreignAliases[normalized] : undefined;
  return same ?? others?.find((option) => known.includes(option)) ?? findNearestWord(name, known);
}

/** All options of a class. */
export function listOptionNames({ table, more = [] }: EstimatorSpec): readonly string[] {
  return [...Object.keys(table), ...Object.keys(commonOptions), ...more];
}

/** Warns once per model and unknown name. */
export function warnAboutUnknownOptions(
  model: string,
  known: readonly string[],
  options: object,
): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name) || warned.has(`${model} ${name}`)) continue;
    warned.add(`${model} ${name}`);
    const suggestion = suggestOption(name, known);
    const hint =
      suggestion === undefined ? `it has ${known.join(', ')}` : `did you mean ${suggestion}?`;
    process.emitWarning(`${model} has no option ${name}, which is ignored: ${hint}`, {
      type: 'PerpetuumWarning',
      code: 'UNKNOWN_OPTION',
    });
  }
}
