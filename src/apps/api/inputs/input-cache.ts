// Spares the trials of a search from converting the same rows again. The first fit or prediction on a registered list of
// rows keeps a copy of the host's memory; later ones restore that copy.
import { limits } from '../../../base/limits.ts';
import type { Preprocessing } from '../../../data/preprocessing.ts';
import { copyArenaRange, viewArenaRange, type ArenaRange } from '../../../engine/memory/arena.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';
import {
  loadInput,
  withInputOnHost,
  type InputData,
  type InputOptions,
  type LoadedInput,
  type Reload,
} from './input-data.ts';
import { markCaptured } from './capture-input.ts';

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
  threads: number | undefined,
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

/** `withInputOnHost`, which loads registered rows only once. */
export const withCachedInput: typeof withInputOnHost = (call, input, inputOptions, body) => {
  const cache = cachesByRows.get(input.X);
  const isPlain = inputOptions.check === undefined && input.targets === undefined;
  if (cache === undefined || !isPlain || (input.y !== undefined && input.y !== cache.y)) {
    return withInputOnHost(call, input, inputOptions, body);
  }
  // Snapshots fit only the memory layout of a host with threads.
  const threaded = { ...call.options, isInline: false };
  call = { ...call, options: threaded };
  const key = createKey(call.options.threads, input, inputOptions);
  const { offsets, ...others } = input.values ?? {};
  const lists = [offsets?.values, ...Object.values(others)].filter((list) => list !== undefined);
  const known = cache.snapshots.get(key);
  if (known !== undefined) {
    return known.then((snapshot) => {
      if (!snapshot?.lists.every((list, i) => areEqual(list, lists[i]!)))
        return withInputOnHost(call, input, inputOptions, body);
      return runOnSharedHost(call.job, call.options, undefined, (host, session) => {
        copyArenaRange(snapshot.range, host.arena);
        const reload: Reload = (changes) =>
          loadInput(session, input, { ...inputOptions, ...changes });
        return body(session, snapshot.loaded, snapshot.canReload ? reload : undefined);
      });
    });
  }
  let keep: (snapshot?: Snapshot) => void;
  cache.snapshots.set(key, new Promise((resolve) => (keep = resolve)));
  return withInputOnHost(call, input, inputOptions, (session, loaded, reload) => {
    const { arena } = session.host;
    const { at, bytes } = viewArenaRange(arena, arena.layout.arenaAt);
    if (bytes.length <= cache.room.bytes && loaded.data.spill === undefined) {
      cache.room.bytes -= bytes.length;
      keep({ range: { at, bytes: bytes.slice() }, loaded, canReload: reload !== undefined, lists });
    } else keep();
    return body(session, loaded, reload);
  }).finally(() => keep());
};
