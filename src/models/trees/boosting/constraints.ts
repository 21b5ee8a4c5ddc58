// Finds the columns of boosting's monotone and interaction constraints.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findColumn } from '../../../engine/dataset/rows/columns.ts';
import type { Options } from './options.ts';
import type { BoostOptions } from './worker-group.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';

/** @throws ERR_CONFIG */
export function resolveMonotone(
  data: Samples,
  { monotoneConstraints, task }: Options,
): BoostOptions['signs'] {
  if (!monotoneConstraints?.signs.length) return [];
  if (task === 'classification' && data.classes.length > 2) {
    const rule = msg`--monotone-constraints supports regression and binary classification`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, the data has ${data.classes.length} classes`);
  }
  // A constraint is about the positive class, and the trees add up to the log odds of the second.
  const isReversed = readPositiveClass(data) === 0;
  return monotoneConstraints.signs.map(
    ([name, sign]) =>
      [
        findColumn(data, name, 'monotone-constraints'),
        isReversed ? (-sign as typeof sign) : sign,
      ] as const,
  );
}

/** The groups of columns that may interact. Unlisted columns act alone. @throws ERR_CONFIG */
export function resolveInteractions(
  data: Samples,
  { interactionConstraints }: Options,
): BoostOptions['together'] {
  if (!interactionConstraints?.groups.length) return undefined;
  const groups = interactionConstraints.groups.map((group) =>
    group.map((name) => findColumn(data, name, 'interaction-constraints')),
  );
  const listed = new Set(groups.flat());
  const others = Array.from({ length: data.columns }, (_, column) => column);
  return [...groups, ...others.filter((column) => !listed.has(column)).map((column) => [column])];
}
