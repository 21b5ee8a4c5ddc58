// Warns about unknown options. They are not errors, because existing programs must keep running.
import { nearest } from '../../base/suggest.ts';
import type { OptionTable } from '../../models/core/options.ts';
import type { FitOptions } from './estimator.ts';

export type Known = {
  readonly name: string;
  readonly table: OptionTable;
  /** Valid options that are not in the table. */
  readonly more?: readonly string[];
};

const shared: Readonly<Record<keyof FitOptions, true>> = {
  threads: true,
  seed: true,
  passes: true,
  tolerance: true,
  consistency: true,
  staleness: true,
  warmStart: true,
  table: true,
  signal: true,
  onProgress: true,
  onMessage: true,
};

/**
 * Maps other libraries' option names, in lower case, to our equivalents. The warning suggests the first equivalent that
 * the model supports.
 */
const elsewhere: Readonly<Record<string, readonly string[]>> = {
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

const told = new Set<string>();

function meant(name: string, known: readonly string[]): string | undefined {
  const plain = name.replace(/[_-]/g, '').toLowerCase();
  const same = known.find((one) => one.toLowerCase() === plain);
  const others = Object.hasOwn(elsewhere, plain) ? elsewhere[plain] : undefined;
  return same ?? others?.find((one) => known.includes(one)) ?? nearest(name, known);
}

/** All options of a class. */
export function optionNames({ table, more = [] }: Known): readonly string[] {
  return [...Object.keys(table), ...Object.keys(shared), ...more];
}

/** Warns once per model and unknown name. */
export function warnOfUnknown(model: string, known: readonly string[], options: object): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name) || told.has(`${model} ${name}`)) continue;
    told.add(`${model} ${name}`);
    const found = meant(name, known);
    const hint = found === undefined ? `it has ${known.join(', ')}` : `did you mean ${found}?`;
    process.emitWarning(`${model} has no option ${name}, which is ignored: ${hint}`, {
      type: 'PerpetuumWarning',
      code: 'UNKNOWN_OPTION',
    });
  }
}
