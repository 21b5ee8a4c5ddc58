// The solvers that dml and pca had in earlier releases.
import type { Upgrader } from './upgrade.ts';

export const upgradeDml: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('centred') ? { preconditions: false } : {};

export const upgradePca: Upgrader<unknown, object> = (_, __, old) =>
  old.predates('labelScaling') ? { usesCovariance: false } : {};
