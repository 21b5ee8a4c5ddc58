// Parses the monotone and interaction constraints of boosting.
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findColumn } from '../../../engine/dataset/rows/columns.ts';
import { splitList, unquoteName } from '../../core/options/option-lists.ts';
import type { Options } from './options.ts';
import type { BoostOptions } from './worker-group.ts';

/** Parses `age:+,price:-`. @throws ERR_CONFIG */
export function parseMonotone(
  data: Samples,
  { monotoneConstraints, task }: Options,
): BoostOptions['signs'] {
  if (monotoneConstraints === undefined || monotoneConstraints === '') return [];
  if (task === 'classification' && data.classes.length > 2) {
    const rule = '--monotone-constraints supports regression and binary classification';
    throw new SystemError('ERR_CONFIG', `${rule}, the data has ${data.classes.length} classes`);
  }
  return splitList(monotoneConstraints, ',').map((part) => {
    const [, name = '', sign] = /^(.+):([+-])$/.exec(part.trim()) ?? [];
    if (name === '') {
      const rule = '--monotone-constraints must list columns with + or −, as in age:+,price:-';
      throw new SystemError('ERR_CONFIG', `${rule}; got "${part}"`);
    }
    return [
      findColumn(data, unquoteName(name), 'monotone-constraints'),
      sign === '+' ? 1 : -1,
    ] as const;
  });
}

/**
 * Parses groups of columns that may interact: `age,income;city,rooms`. Unlisted columns act alone. @throws ERR_CONFIG
 */
export function parseInteractions(
  data: Samples,
  { interactionConstraints }: Options,
): BoostOptions['together'] {
  if (interactionConstraints === undefined || interactionConstraints === '') return undefined;
  const groups = splitList(interactionConstraints, ';').map((group) =>
    group
      .split(',')
      .map((name) => findColumn(data, unquoteName(name.trim()), 'interaction-constraints')),
  );
  const listed = new Set(groups.flat());
  const others = Array.from({ length: data.columns }, (_, column) => column);
  return [...groups, ...others.filter((column) => !listed.has(column)).map((column) => [column])];
}
