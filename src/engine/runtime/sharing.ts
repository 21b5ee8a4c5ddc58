// Collects the bytes that one thread of a scheduled run shares with other hosts, by receiver, until the thread's
// mailbox takes them. On one host nothing is shared.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Passed, Shared } from './messages.ts';
import { recordKind, type DeltaLog } from '../parameter-server/delta-log.ts';
import type { Arena } from '../memory/arena.ts';
import { hostsOf, type RunPlan } from './plan.ts';
import type { Sharing } from '../program/program.ts';
import { openSpaces, type Part, type Spaces } from './spaces.ts';

/** Maximum parts per message. A part takes up to 20 bytes (four numbers of 5 bytes); allowing 32 leaves a margin. */
const partsMax = Math.floor(limits.messageBytesMax / 32);

/** Value of `to` that sends to all other hosts. */
export const everyone = -1;

type PushLog = { readonly worker: number; readonly clock: number; readonly used: number };

export type OpenSharing = Sharing & {
  /** Shares the rows that `log` has changed. Call it after the log has been folded. */
  shareFolded(log: DeltaLog): void;
  /** Takes the bytes shared since the last call; with `log`, also the deltas of a push. */
  take(log?: PushLog): readonly (Shared | Passed)[];
};

/** A part of a space on another host, and the address of its bytes on this one. */
type Placed = Part & { readonly at: number };

/**
 * Sorts the parts by space, and merges parts that touch or overlap both here and on the receiver. If parts overlap only
 * on the receiver, the original order is kept, so that the last write wins.
 */
function merge(parts: readonly Placed[]): readonly Placed[] {
  const merged: Placed[] = [];
  for (const part of [...parts].sort((a, b) => a.space - b.space || a.from - b.from)) {
    const last = merged.at(-1);
    const left = last?.space === part.space ? part.from - last.from - last.bytes : Infinity;
    if (last !== undefined && left <= 0 && part.at - part.from === last.at - last.from) {
      const bytes = Math.max(last.bytes, part.from + part.bytes - last.from);
      merged[merged.length - 1] = { ...last, bytes };
    } else if (left < 0) return parts;
    else merged.push(part);
  }
  return merged;
}

/** `send` for a target on this host: copies at once. */
const copyWithin =
  (arena: Arena, spaces: Spaces): Sharing['send'] =>
  (_, { at, bytes }, { name, piece, first = 0 }) => {
    const target = spaces.at({ space: spaces.pieceOf(name, piece), from: first, bytes });
    arena.copy(target, at, bytes);
  };

function alone(arena: Arena, plan: RunPlan): OpenSharing {
  const spaces = openSpaces(arena, plan);
  return {
    share: () => undefined,
    send: copyWithin(arena, spaces),
    pass: () => undefined,
    shareFolded: () => undefined,
    take: () => [],
  };
}

/** Collects parts by the rank that receives them. */
function openParcels(own: number) {
  const collected = new Map<number, Placed[]>();
  return {
    add(to: number, part: Placed): void {
      if (to === own || part.bytes === 0) return;
      const parts = collected.get(to) ?? [];
      collected.set(to, parts);
      parts.push(part);
    },
    take(): readonly Shared[] {
      const shared: Shared[] = [];
      for (const [to, parts] of collected) {
        const merged = merge(parts);
        for (let i = 0; i < merged.length; i += partsMax) {
          const numbers = merged.slice(i, i + partsMax);
          const flat = numbers.flatMap(({ at, space, from, bytes }) => [at, space, from, bytes]);
          shared.push({ kind: 'shared', to, parts: flat });
        }
      }
      collected.clear();
      return shared;
    },
  };
}

/** `role` sets the default receiver: workers send to the scheduler's host, the scheduler to all other hosts. */
export function openSharing(
  arena: Arena,
  plan: RunPlan,
  role: 'worker' | 'scheduler' = 'worker',
): OpenSharing {
  const { cluster, tables } = plan;
  if (cluster === undefined || cluster.size === 1) return alone(arena, plan);
  const spaces = openSpaces(arena, plan);
  const rankOf = (worker: number) => {
    const of = hostsOf(plan).findIndex(({ first, last }) => first <= worker && worker < last);
    if (of >= 0) return of;
    const rule = `share: workers are 0 to ${cluster.workers - 1}`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${worker}`);
  };
  const parcels = openParcels(cluster.rank);
  const add = (to: number, part: Part) => parcels.add(to, { ...part, at: spaces.at(part) });
  const sendHere = copyWithin(arena, spaces);
  const passed: Passed[] = [];
  const usual = role === 'worker' ? 0 : everyone;
  return {
    share(name, from, bytes, to) {
      add(to === undefined ? usual : rankOf(to), { space: spaces.numberOf(name), from, bytes });
    },
    send(to, from, into) {
      const rank = rankOf(to);
      if (rank === cluster.rank) sendHere(to, from, into);
      const space = spaces.pieceOf(into.name, into.piece);
      parcels.add(rank, { ...from, space, from: into.first ?? 0 });
    },
    pass(name, piece, to) {
      const rank = rankOf(to);
      if (rank === cluster.rank) return;
      const space = spaces.pieceOf(name, piece);
      passed.push({ kind: 'passed', to: rank, space, bytes: spaces.bytesOf(space) });
    },
    shareFolded(log) {
      for (const { table, kind, first, count, keys } of log.records(tables)) {
        const { rowBytes = 0, access } = tables[table] ?? {};
        if (access === 'owned' || access === 'none') continue;
        // An `entries` or `span` record changes only the row `first`.
        const run = kind === recordKind.range ? count : 1;
        const listed = kind === recordKind.rows;
        const rows = listed ? arena.i32.subarray(keys / 4, keys / 4 + count) : [first];
        for (const row of rows) {
          add(usual, { space: table, from: row * rowBytes, bytes: run * rowBytes });
        }
      }
    },
    take(log) {
      if (log) {
        const space = spaces.logOf(log.worker, log.clock);
        add(usual, { space, from: 0, bytes: log.used });
      }
      return [...parcels.take(), ...passed.splice(0)];
    },
  };
}
