// Memory of a run that can be part of its saved state: buffers, dense tables, and the state of table reducers.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Arena } from '../../memory/arena.ts';
import type { LocalSlice, Snapshot } from '../../program/passes.ts';
import type { Parts } from '../../program/pass-state.ts';
import type { TablePlan } from '../../parameter-server/types.ts';
import { findStateRange, partitionStateBuffer, stateBytes } from '../partition-state.ts';
import { findWorkerPartitions, ledgerTable, type RunPlan } from '../plan.ts';

export type StateRegion = {
  /** `shared`: equal on all hosts when a clock ends. `owned`: each host has some rows. `owned`: private to each host. */
  readonly kind: 'shared' | 'owned' | 'own';
  readonly at: number;
  readonly bytes: number;
  /** Byte offset of this host's share within the whole part. */
  readonly from: number;
  /** Bytes of the whole part, on all hosts together. */
  readonly whole: number;
};

export type StateRegions = ReadonlyMap<string, StateRegion>;

/** Name of the state that a table's reducer keeps. */
export const reducerPartName = ({ name }: TablePlan) => `${name} (reducer)`;

function reducerRegion({ reducer, rows }: TablePlan): StateRegion | undefined {
  const { own: owned, state, stateBytes = 0 } = reducer ?? { own: { first: 0, last: 0 }, state: 0 };
  if (stateBytes === 0) return undefined;
  const from = owned.first * stateBytes;
  return {
    kind: 'owned',
    at: state + from,
    bytes: (owned.last - owned.first) * stateBytes,
    from,
    whole: rows * stateBytes,
  };
}

function wholeRegion(kind: StateRegion['kind'], at: number, bytes: number): StateRegion {
  return { kind, at, bytes, from: 0, whole: bytes };
}

/**
 * The `ctx.partitionState` state of this host's partitions. In scheduled runs it covers all partitions: workers share it after
 * each push.
 */
function partitionStateRegion(plan: RunPlan): StateRegion | undefined {
  const { ownState, buffers, scheduled, workers } = plan;
  const bytes = stateBytes(ownState ?? []);
  if (ownState === undefined || bytes === 0) return undefined;
  const at = buffers[partitionStateBuffer] ?? 0;
  if (scheduled) return wholeRegion('own', at, bytes);
  const [{ first }, { last }] = [
    findWorkerPartitions(plan, 0),
    findWorkerPartitions(plan, workers - 1),
  ];
  const local = findStateRange(ownState, { first, last });
  const from = local.first;
  return { kind: 'owned', at: at + from, bytes: local.last - from, from, whole: bytes };
}

/** Regions that every saved state includes: tables, their reducers, and the partitions' own state. */
export function listPersistentRegions(plan: RunPlan): StateRegions {
  const partitionState = partitionStateRegion(plan);
  const regions = listTableRegions(plan);
  return partitionState === undefined
    ? regions
    : new Map([...regions, [partitionStateBuffer, partitionState]]);
}

/** If a table is too large for one host, each host saves only the rows that it owns. */
function tableRegion({ at, rows, rowBytes, access, cache }: TablePlan): StateRegion {
  const whole = rows * rowBytes;
  if (cache === undefined) return wholeRegion(access === 'owned' ? 'own' : 'shared', at, whole);
  const [from, end] = [cache.own.first * rowBytes, cache.own.last * rowBytes];
  return { kind: 'owned', at: cache.base, bytes: end - from, from, whole };
}

function listTableRegions({ tables }: RunPlan): StateRegions {
  const regions = new Map<string, StateRegion>();
  for (const table of tables) {
    // The ledger has a row per worker, so each run starts its own.
    if (table.layout !== 'dense' || table.name === ledgerTable) continue;
    regions.set(table.name, tableRegion(table));
    const reducer = reducerRegion(table);
    if (reducer !== undefined) regions.set(reducerPartName(table), reducer);
  }
  return regions;
}

export function listStateRegions(plan: RunPlan): StateRegions {
  const { buffers, bufferBytes } = plan;
  const bufferRegions = Object.entries(buffers).map(([name, at]) => {
    return [name, wholeRegion('own', at, bufferBytes[name] ?? 0)] as const;
  });
  return new Map([...bufferRegions, ...listPersistentRegions(plan)]);
}

/** @throws ERR_PROGRAM for parts that the run does not have */
export function checkParts(regions: StateRegions, parts: Parts): void {
  for (const [name, bytes] of Object.entries(parts)) {
    const region = regions.get(name);
    if (region === undefined) {
      throw new SystemError('ERR_PROGRAM', `checkpoint: no buffer or dense table "${name}"`);
    }
    if (!Number.isInteger(bytes) || bytes < 0 || bytes > region.bytes) {
      const rule = `"${name}" has ${region.bytes} bytes`;
      throw new SystemError('ERR_PROGRAM', `checkpoint: ${rule}, got ${bytes}`);
    }
  }
}

/**
 * Copies the first `parts[name]` bytes of each named part into the array that `allocate` returns.
 * @throws ERR_PROGRAM for parts that the run does not have
 */
export function copyParts(
  { u8 }: Arena,
  regions: StateRegions,
  parts: Parts,
  allocate = (_name: string, bytes: number): Uint8Array => new Uint8Array(bytes),
): Snapshot['parts'] {
  checkParts(regions, parts);
  return Object.fromEntries(
    Object.entries(parts).map(([name, bytes]) => {
      const region = regions.get(name)!;
      const copy = allocate(name, bytes);
      copy.set(u8.subarray(region.at, region.at + bytes));
      return [name, copy];
    }),
  );
}

/** The error for a state that does not fit this run: a program may train differently on one host and on several. */
export function snapshotMismatchError(
  { hosts }: Snapshot,
  { cluster }: Pick<RunPlan, 'cluster'>,
): SystemError {
  const size = cluster?.size ?? 1;
  const rule = `the checkpoint is from a run on ${hosts} ${hosts === 1 ? 'host' : 'hosts'}`;
  const detail =
    size === hosts
      ? msg`and does not match this run: start over with --fresh`
      : `and ${size} would train differently: resume with the same number of hosts`;
  return new SystemError('ERR_CONFIG', msg`${rule}, ${detail}`);
}

/** Name under which a per-host part is saved. The rank is appended, except for rank 0. */
export const rankedPartName = (name: string, rank: number): string =>
  rank === 0 ? name : `${name} (rank ${rank})`;

/**
 * Maps each plain part name to the saved part that this host resumes from. If the number of hosts has changed, it takes
 * the parts of the old rank `rank % hosts`.
 */
export function resolvePartNames(
  parts: object,
  { hosts }: Snapshot,
  rank: number,
): ReadonlyMap<string, string> {
  const names = Object.keys(parts).filter((name) => !/ \(rank \d+\)$/.test(name));
  return new Map(
    names.map((name) => {
      const rankedName = rankedPartName(name, rank % hosts);
      return [name, rankedName in parts ? rankedName : name];
    }),
  );
}

/** Destination of a saved part: its bytes are copied to `at`, and repeated until `fillBytes` are written. */
export type RestoreTarget = Omit<LocalSlice, 'whole'> & { readonly filled: number };

/**
 * Where the saved parts, of the given `sizes`, belong on this host. Per-host buffers can change size with the number of
 * hosts: with `repeats`, their values are cut or repeated to fit.
 */
export function listRestoreTargets(
  plan: RunPlan,
  sizes: Readonly<Record<string, number>>,
  { resume, repeats }: { readonly resume: Snapshot; readonly repeats: boolean },
): readonly RestoreTarget[] {
  const regions = listStateRegions(plan);
  // Earlier releases saved the ledger. A table that was sharded may be replicated now, and then has no reducer.
  const replicated = plan.tables.filter(({ access }) => access === 'replicated');
  const unused = [ledgerTable, ...replicated.map(reducerPartName)];
  const restored = Object.entries(sizes).filter(([name]) => !unused.includes(name));
  return restored.map(([name, length]) => {
    const region = regions.get(name);
    const resizes = repeats && region?.kind === 'own';
    if (region === undefined || (region.whole < length && !resizes))
      throw snapshotMismatchError(resume, plan);
    // After a checkpoint pause (see between-passes.ts), the part holds only this host's rows.
    const isWhole = length === region.whole;
    const [from, localBytes] = isWhole ? [region.from, region.bytes] : [0, length];
    const filled = resizes && localBytes > 0 ? region.bytes : localBytes;
    return { name, from, bytes: Math.min(localBytes, filled), at: region.at, filled };
  });
}

export function repeatValues({ u8 }: Arena, { at, bytes, filled }: RestoreTarget): void {
  for (let done = bytes; done < filled; done += bytes) {
    u8.copyWithin(at + done, at, at + Math.min(bytes, filled - done));
  }
}
