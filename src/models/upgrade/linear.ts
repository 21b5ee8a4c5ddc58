// The defaults that linear models had in earlier releases.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { weightOf } from '../core/prepare/sample-weights.ts';
import type { Upgrader } from './upgrade.ts';

export const upgradeMlr: Upgrader<Samples, object> = (_, { data }, old) =>
  old.predates('validatedDefaults')
    ? { settings: { lambda: Math.max(1e-4, 0.3 / weightOf(data)) } }
    : {};
