// Checks the arguments of sparse collectives.
import type { Range } from '../../base/ranges.ts';
import { checkRange, isCount, refuse, type CheckScope } from './check.ts';
import { listRoots } from './reduction-tree.ts';
import { sparseScratchBytes } from './sparse-operations.ts';
import type { SparsePatternSpec, SparseReduction, SparseTransfer } from './sparse-operations.ts';
import { findPlan, type PatternState } from './sparse.ts';

/** @throws ERR_PROGRAM */
export function checkPatternSpec(
  scope: CheckScope,
  spec: SparsePatternSpec,
  partitions: number,
): void {
  const { length, indices, width = 1, vectors = 1, spare = 0, groups = [], scratch } = spec;
  for (const [name, value] of Object.entries({ length, vectors, spare })) {
    if (!isCount(value) || value >= 2 ** 31) refuse(scope, `"${name}" is 0 to 2^31 − 1`, value);
  }
  if (!isCount(width) || width === 0) refuse(scope, '"width" must be an integer >= 1', width);
  if (typeof indices?.length !== 'number')
    refuse(scope, '"indices" is a list of { at, count }', indices);
  for (const { at, count } of indices) checkRange(scope, 'indices', { at, bytes: count * 4 });
  for (const group of groups) {
    if (isCount(group.first) && isCount(group.stride) && group.first < group.stride) continue;
    refuse(scope, 'a group is { first, stride } with 0 ≤ first < stride', group);
  }
  const bytes = sparseScratchBytes(length, partitions);
  if (scratch !== undefined) checkRange(scope, 'scratch', { at: scratch, bytes });
}

/** `own`: the partitions of the worker. @throws ERR_PROGRAM unless the lists of indices, and any nodes, cover them */
export function checkPatternNodes(
  scope: CheckScope,
  { nodes, indices, groups = [], length }: SparsePatternSpec,
  { own, partitions }: { readonly own: Range; readonly partitions: number },
): void {
  const found = indices.length;
  if (nodes === undefined)
    return checkPartCount(scope, 'indices', { found, parts: own.last - own.first });
  if (groups.length > 0) refuse(scope, 'a pattern with "nodes" has no "groups"', groups);
  if (found !== nodes.length) refuse(scope, `${nodes.length} nodes need as many indices`, found);
  const rule = `"nodes" are nodes of the reduction tree that cover partitions ${own.first} to ${own.last - 1} in order`;
  let end = own.first;
  for (const { first, last, marks } of nodes) {
    if (first !== end || last > own.last || listRoots(partitions, { first, last }).length !== 1)
      refuse(scope, rule, { first, last });
    checkRange(scope, 'marks', { at: marks, bytes: sparseScratchBytes(length, last - first) });
    end = last;
  }
  if (end !== own.last) refuse(scope, rule, `none with partition ${end}`);
}

/** @throws ERR_PROGRAM unless a list has an entry for each of the worker's `parts` partitions */
function checkPartCount(
  scope: CheckScope,
  what: string,
  { found, parts }: Readonly<Record<'found' | 'parts', number>>,
): void {
  if (found !== parts)
    refuse(scope, `this worker's ${parts} partitions need as many ${what}`, found);
}

/** `addresses`: the vectors over the owned elements. @throws ERR_PROGRAM */
export function checkSparseTransfer(
  scope: CheckScope,
  pattern: PatternState,
  transfer: SparseTransfer &
    Pick<SparseReduction, 'vector'> & { readonly addresses: readonly number[] },
): void {
  const { parts, width, vectors } = pattern;
  const { addresses, group, vector, precision = 'f64' } = transfer;
  checkPartCount(scope, 'addresses', { found: addresses.length, parts: parts.length });
  addresses.forEach((at, i) =>
    checkRange(scope, 'vector', { at, bytes: parts[i]!.owned * width * 8 }),
  );
  if (findPlan(pattern, group) === undefined)
    refuse(scope, '"group" is one of the pattern\'s "groups"', group);
  if (!['f32', 'f64'].includes(precision)) refuse(scope, '"precision" is f32 or f64', precision);
  if (vector !== undefined && vector !== 'values' && !(isCount(vector) && vector < vectors))
    refuse(scope, `"vector" is less than the pattern's ${vectors} vectors`, vector);
}
