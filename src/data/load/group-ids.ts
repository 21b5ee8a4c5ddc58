// Numbers the groups of rows in order of their first appearance in the whole data. A host knows only the names in its own rows.
import { SystemError } from '../../base/errors.ts';
import { numberSharedNames } from '#node/data/load/shared-tasks';
import { createYielder } from './labels.ts';
import type { SamplesOptions } from './sample-options.ts';
import { isSharded, type Session } from './session.ts';
import { localRowRange, type ParsedShare } from './shares.ts';

/**
 * Returns the group of each of this host's rows. All hosts must call this.
 * @throws ERR_DATA with the text `missingMessage` if a row of a ranking has no group
 */
export async function assignGroupIds(
  session: Session,
  { rows, local }: ParsedShare,
  {
    groupRole,
    missingMessage,
  }: Pick<SamplesOptions, 'groupRole'> & { readonly missingMessage: string },
): Promise<Int32Array> {
  const { first, last } = localRowRange(session, rows);
  const numbers = new Map<string, number>();
  const groups = new Int32Array(last - first);
  const findId = (name: string, row: number) => {
    if (name === '' && groupRole === undefined) {
      const problem = `${missingMessage} in row ${row + 1}`;
      throw new SystemError('ERR_DATA', `${problem}: every row needs a group`);
    }
    if (name === '') return -1 - row;
    if (groupRole === 'number') return Number(name);
    return numbers.get(name) ?? numbers.set(name, numbers.size).size - 1;
  };
  const maybeYield = createYielder();
  let row = local.first;
  for (const block of local.blocks) {
    for (const name of block.groups.split('\n')) {
      if (first <= row && row < last) groups[row - first] = findId(name, row);
      row += 1;
    }
    await maybeYield(block.rows);
  }
  if (!isSharded(session) || groupRole === 'number') return groups;
  const shared = await numberSharedNames(session, [...numbers.keys()]);
  return groups.map((id) => shared[id] ?? id);
}
