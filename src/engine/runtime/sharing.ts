// Collects the bytes that one thread of a scheduled run shares with other hosts, by receiver, until the thread's
// mailbox takes them. On one host nothing is shared.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { PieceTransfer, SharedBytes } from './messages.ts';
import { recordKind, type DeltaLog } from '../parameter-server/delta-log.ts';
import type { Arena } from '../memory/arena.ts';
import { listHostWorkers, type RunPlan } from './plan.ts';
import type { Sharing } from '../program/program.ts';
import { createSpaces, type SpaceRange, type Spaces } from './spaces.ts';

/** Maximum parts per message. A part takes up to 20 bytes (four numbers of 5 bytes); allowing 32 leaves a margin. */
const partsMax = Math.floor(limits.messageBytesMax / 32);

/** Value of `to` that sends to all other hosts. No host has this rank. */
export const allHosts = limits.hostsMax;

/** Value of `to` that sends to every host with a scheduler. */
export const findSchedulerHosts = ({ cluster }: RunPlan): number =>
  cluster?.replicatesSchedule ? allHosts : 0;

type PushLog = { readonly worker: number; readonly clock: number; readonly used: number };

export type SharingBuffer = Sharing & {
  /** Shares the rows that `log` has changed. Call it after the log has been folded. */
  shareFolded(log: DeltaLog): void;
  /** Takes the bytes shared since the last call; with `log`, also the deltas of a push. */
  take(log?: PushLog): readonly (SharedBytes | PieceTransfer)[];
};

/** A range of a space on another host, and the address of its bytes on this one. */
type AddressedRange = SpaceRange & { readonly at: number };

/**
 * Sorts the parts by space, and merges parts that touch or overlap both here and on the receiver. If parts overlap only
 * on the receiver, the original order is kept, so that the last write wins.
 */
function mergeRanges(parts: readonly AddressedRange[]): readonly AddressedRange[] {
  const merged: AddressedRange[] = [];
  for (const part of [...parts].sort((a, b) => a.space - b.space || a.offset - b.offset)) {
    const last = merged.at(-1);
    const gap = last?.space === part.space ? part.offset - last.offset - last.bytes : Infinity;
    if (last !== undefined && gap <= 0 && part.at - part.offset === last.at - last.offset) {
      const bytes = Math.max(last.bytes, part.offset + part.bytes - last.offset);
      merged[merged.length - 1] = { ...last, bytes };
    } else if (gap < 0) return parts;
    else merged.push(part);
  }
  return merged;
}

/** `send` for a target on this host: copies at once. */
const copyWithin =
  (arena: Arena, spaces: Spaces): Sharing['send'] =>
  (_, { at, bytes }, { name, piece, first = 0 }) => {
    const target = spaces.at({ space: spaces.findPiece(name, piece), offset: first, bytes });
    arena.copy(target, at, bytes);
  };

function createSingleHostSharing(arena: Arena, plan: RunPlan): SharingBuffer {
  const spaces = createSpaces(arena, plan);
  return {
    share: () => undefined,
    send: copyWithin(arena, spaces),
    pass: () => undefined,
    shareFolded: () => undefined,
    take: () => [],
  };
}

/** Collects parts by the rank that receives them. */
function createRankQueues(selfRank: number) {
  const collected = new Map<number, AddressedRange[]>();
  return {
    add(to: number, part: AddressedRange): void {
      if (to === selfRank || part.bytes === 0) return;
      const parts = collected.get(to) ?? [];
      collected.set(to, parts);
      parts.push(part);
    },
    take(): readonly SharedBytes[] {
      const shared: SharedBytes[] = [];
      for (const [to, parts] of collected) {
        const merged = mergeRanges(parts);
        for (let i = 0; i < merged.length; i += partsMax) {
          const numbers = merged.slice(i, i + partsMax);
          const flat = numbers.flatMap(({ at, space, offset, bytes }) => [
            at,
            space,
            offset,
            bytes,
          ]);
          shared.push({ kind: 'shared', to, ranges: flat });
        }
      }
      collected.clear();
      return shared;
    },
  };
}

/** `role` sets the default receiver: workers send to the scheduler's host, the scheduler to all other hosts. */
export function createSharing(
  arena: Arena,
  plan: RunPlan,
  role: 'worker' | 'scheduler' = 'worker',
): SharingBuffer {
  const { cluster, tables } = plan;
  if (cluster === undefined || cluster.size === 1) return createSingleHostSharing(arena, plan);
  const spaces = createSpaces(arena, plan);
  const findRank = (worker: number) => {
    const hostRank = listHostWorkers(plan).findIndex(
      ({ first, last }) => first <= worker && worker < last,
    );
    if (hostRank >= 0) return hostRank;
    const rule = `share: workers are 0 to ${cluster.workers - 1}`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${worker}`);
  };
  const queues = createRankQueues(cluster.rank);
  const add = (to: number, part: SpaceRange) => queues.add(to, { ...part, at: spaces.at(part) });
  const sendLocally = copyWithin(arena, spaces);
  const transfers: PieceTransfer[] = [];
  const defaultTarget = role === 'worker' ? findSchedulerHosts(plan) : allHosts;
  return {
    share(name, offset, bytes, to) {
      add(to === undefined ? defaultTarget : findRank(to), {
        space: spaces.findByName(name),
        offset,
        bytes,
      });
    },
    send(to, from, into) {
      const rank = findRank(to);
      if (rank === cluster.rank) sendLocally(to, from, into);
      const space = spaces.findPiece(into.name, into.piece);
      queues.add(rank, { ...from, space, offset: into.first ?? 0 });
    },
    pass(name, piece, to) {
      const rank = findRank(to);
      if (rank === cluster.rank) return;
      const space = spaces.findPiece(name, piece);
      transfers.push({ kind: 'passed', to: rank, space, bytes: spaces.pieceBytes(space) });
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
          add(defaultTarget, { space: table, offset: row * rowBytes, bytes: run * rowBytes });
        }
      }
    },
    take(log) {
      if (log) {
        const space = spaces.findLog(log.worker, log.clock);
        add(defaultTarget, { space, offset: 0, bytes: log.used });
      }
      return [...queues.take(), ...transfers.splice(0)];
    },
  };
}
