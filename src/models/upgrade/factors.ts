// The solvers that dml, fm, mf, mixtures, nmf and pca had in earlier releases.
import type { Upgrader } from './upgrade.ts';

export const upgradeDml: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('centred') ? { preconditions: false } : {};

export const upgradeFm: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('fmPatience') ? { carriesBestEpoch: false } : {};

export const upgradeMf: Upgrader<unknown, object> = (_, { from }, old) =>
  from && old.predates('sharedShrinkage') ? { sharesShrinkage: false } : {};

export const upgradeMixture: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('dequantized') ? { dequantizes: false } : {};

/** Without --tol, the squared error also stopped at a gain that was small beside the data's sum of squares. */
export const upgradeNmf: Upgrader<unknown, { readonly betaLoss: string }> = (_, request, old) => {
  const { tol, options } = request;
  const hadMinGain = tol === undefined && options.betaLoss === 'frobenius';
  const init = old.predates('columnStart') ? 'nndsvd' : undefined;
  if (!hadMinGain || !old.predates('storedSettings')) return { init };
  return { init, minGain: old.predates('occurring') ? 1e-7 : 1e-8 };
};

export const upgradePca: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('labelScaling') ? { usesCovariance: false } : {};
