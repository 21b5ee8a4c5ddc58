// Checks the arguments of collective operations in the push that requests them, so that an error names that call.
import { SystemError } from '../../base/errors.ts';
import { elementBytes } from './operations.ts';
import type { AllToAll, Gather, MemoryRange, Reduction, Shards } from './operations.ts';

/** The operation that is being checked, the number of hosts, and the size of the host's memory. */
export type CheckScope = { readonly name: string; readonly hosts: number; readonly bytes: number };

export const isCount = (value: number) => Number.isSafeInteger(value) && value >= 0;

export function refuse({ name }: CheckScope, rule: string, found: unknown): never {
  throw new SystemError('ERR_PROGRAM', `${name}: ${rule}, got ${JSON.stringify(found)}`);
}

export function checkRange(scope: CheckScope, what: string, { at, bytes }: MemoryRange): void {
  if (isCount(at) && isCount(bytes) && at + bytes <= scope.bytes) return;
  const rule = `"${what}" must lie in the host's memory, such as in ctx.buffer(name)`;
  refuse(scope, rule, { at: typeof at === 'number' ? at : typeof at, bytes });
}

function checkShards(scope: CheckScope, shards: Shards, end = shards.at(-1)): void {
  const ascends = shards.every((bound, i) => isCount(bound) && bound >= (shards[i - 1] ?? 0));
  const isWhole = shards[0] === 0 && shards.at(-1) === end;
  if (ascends && isWhole && shards.length === scope.hosts + 1) return;
  refuse(scope, `"shards" must be ${scope.hosts + 1} ascending numbers from 0 to ${end}`, shards);
}

/** `scatter`: the shards of a reduce-scatter, and this host's rank. @throws ERR_PROGRAM */
export function checkReduction(
  scope: CheckScope,
  { type, length, terms, into, leaves = 1 }: Reduction,
  scatter?: { readonly shards: Shards; readonly rank: number },
): void {
  if (!Object.hasOwn(elementBytes, type)) refuse(scope, '"type" is f32, f64, i32 or i64', type);
  if (!isCount(length)) refuse(scope, '"length" is a number of elements', length);
  if (!isCount(leaves) || leaves === 0) refuse(scope, '"leaves" must be an integer >= 1', leaves);
  if (scatter) checkShards(scope, scatter.shards, length);
  const size = elementBytes[type];
  const vectors = Array.isArray(terms) ? terms.map(({ at }: { at: number }) => at) : [terms ?? 0];
  for (const at of vectors) checkRange(scope, 'terms', { at: at as number, bytes: length * size });
  const kept = scatter ? scatter.shards[scatter.rank + 1]! - scatter.shards[scatter.rank]! : length;
  checkRange(scope, 'into', { at: into, bytes: kept * size });
}

/** @throws ERR_PROGRAM */
export function checkGather(scope: CheckScope, { at, shards }: Gather): void {
  checkShards(scope, shards);
  checkRange(scope, 'at', { at, bytes: shards.at(-1)! });
}

/** @throws ERR_PROGRAM */
export function checkAllToAll(scope: CheckScope, messages: AllToAll): void {
  for (const what of ['sends', 'receives'] as const) {
    const { length } = messages[what];
    if (length !== scope.hosts)
      refuse(scope, `"${what}" has ${scope.hosts} entries, one per host`, length);
    for (const range of messages[what]) checkRange(scope, what, range);
  }
}

/** @throws ERR_PROGRAM if the message of `host` is longer than the range that receives it */
export function checkCapacity(host: number, bytes: number, capacity: number): void {
  if (bytes <= capacity) return;
  const rule = `a collective can receive ${capacity} bytes from rank ${host}`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${bytes}: enlarge its entry in "receives"`);
}
