// A table of where threads spent their time: a column per kind of thread (workers, scheduler, …) and a row per cause.
// Each column adds up to the total time of its threads. Pure.
import {
  causeNames,
  type Cause,
  type ThreadRole,
} from '../../engine/runtime/meter/thread-profile.ts';
import { roles, type RankProfile } from './tracks.ts';

type TimeRow = { readonly name: string; readonly ms: number };

export type TimeColumn = {
  readonly role: ThreadRole;
  readonly threads: number;
  /** Sum over these threads. */
  readonly ms: number;
  readonly rows: readonly TimeRow[];
};

const sum = (values: readonly number[]) => values.reduce((all, value) => all + value, 0);

function sumWaits(threads: readonly RankProfile[]): readonly TimeRow[] {
  const sums = new Map<string, number>();
  for (const { target, ms } of threads.flatMap(({ waits }) => waits)) {
    sums.set(target, (sums.get(target) ?? 0) + ms);
  }
  return [...sums]
    .sort(([, a], [, b]) => b - a)
    .map(([target, ms]) => ({ name: `waiting for ${target}`, ms }));
}

function timeColumn(role: ThreadRole, threads: readonly RankProfile[]): TimeColumn {
  const kernels = sum(threads.flatMap(({ kernels: all }) => all.map(({ ms }) => ms)));
  const rest = Object.entries(causeNames).map(([cause, name]) => {
    return { name, ms: sum(threads.map(({ causes }) => causes[cause as Cause])) };
  });
  return {
    role,
    threads: threads.length,
    ms: sum(threads.map(({ beganMs, endedMs }) => endedMs - beganMs)),
    rows: [{ name: 'kernels', ms: kernels }, ...sumWaits(threads), ...rest],
  };
}

/** A column for each kind of thread. */
export function timeColumns(threads: readonly RankProfile[]): readonly TimeColumn[] {
  return roles
    .map((role) =>
      timeColumn(
        role,
        threads.filter((thread) => thread.role === role),
      ),
    )
    .filter(({ threads: count }) => count > 0);
}
