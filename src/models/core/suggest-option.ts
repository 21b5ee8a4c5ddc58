// Finds the option that an unknown name probably means, for messages of the command line and the API.
import { findNearestWord } from '../../base/suggest.ts';

/**
 * Maps other libraries' option names, in lower case, to our equivalents. The first equivalent that the model
 * supports is suggested.
 */
const foreignAliases: Readonly<Record<string, readonly string[]>> = {
  alpha: ['lambda'],
  batchsize: ['batchSize'],
  c: ['lambda'],
  colsamplebytree: ['columnSample'],
  cv: ['folds', 'crossValidate'],
  earlystoppingrounds: ['patience'],
  epochs: ['passes'],
  eta: ['learningRate'],
  evalset: ['validation'],
  fitintercept: ['intercept'],
  hiddenlayersizes: ['layers'],
  k: ['clusters', 'neighbours', 'topics', 'rank', 'components', 'top'],
  label: ['target'],
  lr: ['learningRate'],
  maxdepth: ['depth'],
  maxfeatures: ['tries'],
  maxiter: ['passes'],
  maxleafnodes: ['leaves'],
  minchildweight: ['minLeaf'],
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
  sampleweight: ['weights'],
  subsample: ['sample'],
  target: ['label'],
  tol: ['tolerance'],
  topk: ['top'],
  validationdata: ['validation'],
  y: ['label', 'target'],
};

const normalize = (name: string) => name.replace(/[_-]/g, '').toLowerCase();

/** One of `known`, which may be in camel case or kebab case; undefined if none is similar. */
export function suggestOption(name: string, known: readonly string[]): string | undefined {
  const key = normalize(name);
  const aliases = Object.hasOwn(foreignAliases, key) ? foreignAliases[key]! : [];
  const [match] = [name, ...aliases].flatMap((candidate) =>
    known.filter((option) => normalize(option) === normalize(candidate)),
  );
  return match ?? findNearestWord(name, known);
}
