// Spares the trials of a search from converting the same rows again. The first fit or prediction on a registered list of
// rows keeps a copy of the host's memory; later ones restore that copy.
import { limits } from '../../../base/limits.ts';
import type { Preprocessing } from '../../../data/preprocessing.ts';
import { copyArenaRange, viewArenaRange, type ArenaRange } from '../../../engine/memory/arena.ts';
import type { Session } from '../../../models/core/model.ts';
import { addDataSize, countJobThreads, takeSession } from '../estimators/estimator.ts';
import {
  loadInput,
  openInput,
  type InputCall,
  type InputData,
  type InputOptions,
  type LoadedInput,
  type OpenInput,
  type Reload,
} from './input-data.ts';
import { findThreadShare } from '../hosts/thread-budget.ts';
import { isGatheredOnWorkers } from './matrix-gather.ts';
import { isMatrix } from './rows.ts';
import { markCaptured } from './capture-input.ts';
import { withExitStack } from '../../../base/exit-stack.ts';

type Snapshot = {
  readonly range: ArenaRange;
  readonly loaded: LoadedInput;
  readonly canReload: boolean;
  /** The metadata that the rows were loaded with. */
  readonly lists: readonly ArrayLike<number>[];
};

type Cache = {
  /** The labels that belong to the rows. Calls with other labels are not cached. */
  readonly y: unknown;
  /** By the options of the loading. Undefined if it failed or was too large. */
  readonly snapshots: Map<string, Promise<Snapshot | undefined>>;
  /** Bytes that all caches of the search may still take. */
  readonly room: { bytes: number };
};

const cachesByRows = new WeakMap<object, Cache>();

/** Returns a function that registers rows that nobody changes. Their snapshots live as long as they do. */
export function createInputCache() {
  const room = { bytes: limits.searchCopyBytes };
  return ({ X, y }: { readonly X: object; readonly y: unknown }): void => {
    markCaptured(X);
    // A snapshot would be copied by the main thread.
    if (isMatrix(X) && isGatheredOnWorkers(X)) return;
    cachesByRows.set(X, { y, snapshots: new Map(), room });
  };
}

/** A model's preprocessing also carries its other metadata, which differ between candidates and do not affect loading. */
const preprocessingFields: Readonly<Record<keyof Preprocessing<'samples'>, true>> = {
  storage: true,
  columns: true,
  base: true,
  classes: true,
  scale: true,
  schema: true,
  columnOffsets: true,
  image: true,
  weightColumn: true,
  labelOffset: true,
  labelScale: true,
  hasRemainders: true,
};

/** Everything that decides the bytes and addresses of loaded rows. The addresses depend on the number of threads. */
function createKey(
  threads: readonly (number | undefined)[],
  { y, values = {} }: InputData,
  { like, ...options }: InputOptions,
) {
  const fields = Object.entries(like ?? {}).filter(([name]) => name in preprocessingFields);
  const roles = Object.entries(values).flatMap(([role, list]) => (list ? role : []));
  return JSON.stringify([threads, y === undefined, roles, options, fields]);
}

function areEqual(list: ArrayLike<number>, other: ArrayLike<number>): boolean {
  for (let i = 0; i < list.length; i++) if (list[i] !== other[i]) return false;
  return list.length === other.length;
}

function takeSnapshot(
  { room }: Cache,
  { session, loaded, reload }: OpenInput,
  lists: Snapshot['lists'],
): Snapshot | undefined {
  const { arena } = session.host;
  const { at, bytes } = viewArenaRange(arena, arena.layout.arenaAt);
  if (bytes.length > room.bytes || loaded.data.spill !== undefined) return undefined;
  room.bytes -= bytes.length;
  return { range: { at, bytes: bytes.slice() }, loaded, canReload: reload !== undefined, lists };
}

/** `openInput`, which loads registered rows only once. */
export const openCachedInput: typeof openInput = async (exits, call, input, inputOptions) => {
  call = { ...call, options: addDataSize(call.options, input.X) };
  const cache = cachesByRows.get(input.X);
  const isPlain = inputOptions.check === undefined && input.targets === undefined;
  if (cache === undefined || !isPlain || (input.y !== undefined && input.y !== cache.y)) {
    return openInput(exits, call, input, inputOptions);
  }
  // Snapshots fit only the memory layout of a host with threads.
  const threaded = { ...call.options, isInline: false };
  call = { ...call, options: threaded };
  const threads = [countJobThreads(threaded), findThreadShare(threaded.signal)?.total];
  const key = createKey(threads, input, inputOptions);
  const { offsets, ...others } = input.values ?? {};
  const lists = [offsets?.values, ...Object.values(others)].filter((list) => list !== undefined);
  const known = cache.snapshots.get(key);
  if (known !== undefined) {
    const snapshot = await known;
    if (!snapshot?.lists.every((list, i) => areEqual(list, lists[i]!)))
      return openInput(exits, call, input, inputOptions);
    const session = await takeSession(exits, call.job, call.options);
    copyArenaRange(snapshot.range, session.host.arena);
    const reload: Reload = (changes) => loadInput(session, input, { ...inputOptions, ...changes });
    return { session, loaded: snapshot.loaded, reload: snapshot.canReload ? reload : undefined };
  }
  const opening = openInput(exits, call, input, inputOptions);
  const copying = opening.then((opened) => opened && takeSnapshot(cache, opened, lists));
  cache.snapshots.set(
    key,
    copying.catch(() => undefined),
  );
  await copying;
  return opening;
};

/** Runs `body` on the data of a call. */
export const withInputOnHost = <T>(
  call: InputCall<T>,
  input: InputData,
  inputOptions: InputOptions,
  body: (session: Session, loaded: LoadedInput) => Promise<T>,
): Promise<T> =>
  withExitStack(async (exits) => {
    const opened = await openCachedInput(exits, call, input, inputOptions);
    return opened ? body(opened.session, opened.loaded) : call.ifEmpty!;
  });
