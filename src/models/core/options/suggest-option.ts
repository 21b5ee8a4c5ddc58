// Finds the option that an unknown name probably means, for messages of the command line and the API.
import { listSuccessors } from '../../../base/stored-names/options.ts';
import { findNearestWord } from '../../../base/suggest.ts';

/**
 * Maps other libraries' option names, in lower case, to our equivalents. The first equivalent that the model
 * supports is suggested.
 */
const foreignAliases: Readonly<Record<string, readonly string[]>> = {
  alpha: ['C', 'weightDecay', 'lambda'],
  baggingfraction: ['subsample'],
  c: ['alpha', 'lambda'],
  cv: ['crossValidate'],
  earlystoppingrounds: ['nIterNoChange'],
  eta: ['learningRate'],
  evalset: ['validation'],
  everyseconds: ['intervalSeconds'],
  factors: ['nComponents'],
  featurefraction: ['colsampleBytree'],
  from: ['warmStart'],
  iterations: ['nEstimators', 'maxIter'],
  k: ['nClusters', 'nNeighbors', 'nComponents', 'top', 'cv'],
  l2regularization: ['regLambda'],
  label: ['target'],
  lambda: ['alpha', 'C'],
  lambdal2: ['regLambda'],
  learningrateinit: ['learningRate'],
  lr: ['learningRate'],
  maxleafnodes: ['maxLeaves'],
  minchildsamples: ['minSamplesLeaf'],
  minchildweight: ['minSamplesLeaf'],
  mindatainleaf: ['minSamplesLeaf'],
  minsplitgain: ['gamma'],
  monotoniccst: ['monotoneConstraints'],
  n: ['top'],
  nfactors: ['nComponents'],
  niter: ['maxIter'],
  niternochange: ['earlyStoppingRounds'],
  njobs: ['threads'],
  nsplits: ['cv'],
  numboostround: ['nEstimators'],
  numleaves: ['maxLeaves'],
  numtopics: ['nComponents'],
  regularization: ['lambda'],
  target: ['label'],
  topk: ['top'],
  trials: ['nIter'],
  validationdata: ['evalSet', 'validation'],
  y: ['label', 'target'],
};

const normalize = (name: string) => name.replace(/[_-]/g, '').toLowerCase();

/** One of `known`, which may be in camel case or kebab case; undefined if none is similar. */
export function suggestOption(name: string, known: readonly string[]): string | undefined {
  const key = normalize(name);
  const aliases = Object.hasOwn(foreignAliases, key) ? foreignAliases[key]! : [];
  const [match] = [name, ...aliases, ...listSuccessors(name)].flatMap((candidate) =>
    known.filter((option) => normalize(option) === normalize(candidate)),
  );
  return match ?? findNearestWord(name, known);
}
