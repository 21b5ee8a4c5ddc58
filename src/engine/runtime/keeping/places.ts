// Memory of a run that can be part of its saved state: buffers, dense tables, and the state of table reducers.
import { SystemError } from '../../../base/errors.ts';
import type { Arena } from '../../memory/arena.ts';
import type { HeldBytes, Kept } from '../../program/passes.ts';
import type { Parts } from '../../program/pass-state.ts';
import type { TablePlan } from '../../parameter-server/types.ts';
import { bytesOf, ownBuffer, stateBytes } from '../own-state.ts';
import { partitionsOf, type RunPlan } from '../plan.ts';

export type Place = {
  /** `shared`: equal on all hosts when a clock ends. `owned`: each host has some rows. `own`: private to each host. */
  readonly kind: 'shared' | 'owned' | 'own';
  readonly at: number;
  readonly bytes: number;
  /** Byte offset of this host's share within the whole part. */
  readonly from: number;
  /** Bytes of the whole part, on all hosts together. */
  readonly whole: number;
};

export type Places = ReadonlyMap<string, Place>;

/** Name of the state that a table's reducer keeps. */
const reducerOf = ({ name }: TablePlan) => `${name} (reducer)`;

function reducerPlace({ reducer, rows }: TablePlan): Place | undefined {
  const { own, state, stateBytes = 0 } = reducer ?? { own: { first: 0, last: 0 }, state: 0 };
  if (stateBytes === 0) return undefined;
  const from = own.first * stateBytes;
  return {
    kind: 'owned',
    at: state + from,
    bytes: (own.last - own.first) * stateBytes,
    from,
    whole: rows * stateBytes,
  };
}

function wholePlace(kind: Place['kind'], at: number, bytes: number): Place {
  return { kind, at, bytes, from: 0, whole: bytes };
}

/**
 * The `ctx.own` state of this host's partitions. In scheduled runs it covers all partitions: workers share it after
 * each push.
 */
function ownPlace(plan: RunPlan): Place | undefined {
  const { ownState, buffers, scheduled, workers } = plan;
  const bytes = stateBytes(ownState ?? []);
  if (ownState === undefined || bytes === 0) return undefined;
  const at = buffers[ownBuffer] ?? 0;
  if (scheduled) return wholePlace('own', at, bytes);
  const [{ first }, { last }] = [partitionsOf(plan, 0), partitionsOf(plan, workers - 1)];
  const here = bytesOf(ownState, { first, last });
  const from = here.first;
  return { kind: 'owned', at: at + from, bytes: here.last - from, from, whole: bytes };
}

/** Places that every saved state includes: tables, their reducers, and the partitions' own state. */
export function lastingPlaces(plan: RunPlan): Places {
  const own = ownPlace(plan);
  const places = tablePlaces(plan);
  return own === undefined ? places : new Map([...places, [ownBuffer, own]]);
}

/** If a table is too large for one host, each host saves only the rows that it owns. */
function tablePlace({ at, rows, rowBytes, access, cache }: TablePlan): Place {
  const whole = rows * rowBytes;
  if (cache === undefined) return wholePlace(access === 'owned' ? 'own' : 'shared', at, whole);
  const [from, end] = [cache.own.first * rowBytes, cache.own.last * rowBytes];
  return { kind: 'owned', at: cache.base, bytes: end - from, from, whole };
}

function tablePlaces({ tables }: RunPlan): Places {
  const places = new Map<string, Place>();
  for (const table of tables) {
    if (table.layout !== 'dense') continue;
    places.set(table.name, tablePlace(table));
    const reducer = reducerPlace(table);
    if (reducer !== undefined) places.set(reducerOf(table), reducer);
  }
  return places;
}

export function placesOf(plan: RunPlan): Places {
  const { buffers, bufferBytes } = plan;
  const own = Object.entries(buffers).map(([name, at]) => {
    return [name, wholePlace('own', at, bufferBytes[name] ?? 0)] as const;
  });
  return new Map([...own, ...lastingPlaces(plan)]);
}

/**
 * Copies the first `parts[name]` bytes of each named part into the array that `roomFor` returns.
 * @throws ERR_PROGRAM for parts that the run does not have
 */
export function copyParts(
  { u8 }: Arena,
  places: Places,
  parts: Parts,
  roomFor = (_name: string, bytes: number): Uint8Array => new Uint8Array(bytes),
): Kept['parts'] {
  return Object.fromEntries(
    Object.entries(parts).map(([name, bytes]) => {
      const place = places.get(name);
      if (place === undefined) {
        throw new SystemError('ERR_PROGRAM', `keeps: no buffer or dense table "${name}"`);
      }
      if (!Number.isInteger(bytes) || bytes < 0 || bytes > place.bytes) {
        const rule = `"${name}" has ${place.bytes} bytes`;
        throw new SystemError('ERR_PROGRAM', `keeps: ${rule}, got ${bytes}`);
      }
      const copy = roomFor(name, bytes);
      copy.set(u8.subarray(place.at, place.at + bytes));
      return [name, copy];
    }),
  );
}

/** The error for a state that does not fit this run: a program may train differently on one host and on several. */
export function unfit({ hosts }: Kept, { cluster }: Pick<RunPlan, 'cluster'>): SystemError {
  const size = cluster?.size ?? 1;
  const rule = `the state is from a run on ${hosts} ${hosts === 1 ? 'host' : 'hosts'}`;
  const rest =
    size === hosts
      ? 'and does not fit this training: begin anew with --fresh'
      : `and ${size} would train differently: resume with the same number of hosts`;
  return new SystemError('ERR_CONFIG', `${rule}, ${rest}`);
}

/** Name under which a per-host part is saved. The rank is appended, except for rank 0. */
export const ownName = (name: string, rank: number): string =>
  rank === 0 ? name : `${name} (rank ${rank})`;

/**
 * Maps each plain part name to the saved part that this host resumes from. If the number of hosts has changed, it takes
 * the parts of the old rank `rank % hosts`.
 */
export function namesFor(
  parts: object,
  { hosts }: Kept,
  rank: number,
): ReadonlyMap<string, string> {
  const names = Object.keys(parts).filter((name) => !/ \(rank \d+\)$/.test(name));
  return new Map(
    names.map((name) => {
      const own = ownName(name, rank % hosts);
      return [name, own in parts ? own : name];
    }),
  );
}

/** Destination of a saved part: its bytes are copied to `at`, and repeated until `filled` bytes are written. */
export type Target = Omit<HeldBytes, 'whole'> & { readonly filled: number };

/**
 * Where the saved parts, of the given `sizes`, belong on this host. Per-host buffers can change size with the number of
 * hosts: with `repeats`, their values are cut or repeated to fit.
 */
export function targetsOf(
  plan: RunPlan,
  sizes: Readonly<Record<string, number>>,
  { resume, repeats }: { readonly resume: Kept; readonly repeats: boolean },
): readonly Target[] {
  const places = placesOf(plan);
  return Object.entries(sizes).map(([name, length]) => {
    const place = places.get(name);
    const cuts = repeats && place?.kind === 'own';
    if (place === undefined || (place.whole < length && !cuts)) throw unfit(resume, plan);
    // After a rest (see between-passes.ts), the part holds only this host's rows.
    const isWhole = length === place.whole;
    const [from, own] = isWhole ? [place.from, place.bytes] : [0, length];
    const filled = cuts && own > 0 ? place.bytes : own;
    return { name, from, bytes: Math.min(own, filled), at: place.at, filled };
  });
}

export function repeatValues({ u8 }: Arena, { at, bytes, filled }: Target): void {
  for (let done = bytes; done < filled; done += bytes) {
    u8.copyWithin(at + done, at, at + Math.min(bytes, filled - done));
  }
}
