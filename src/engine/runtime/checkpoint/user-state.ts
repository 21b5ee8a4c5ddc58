// What a checkpoint of a user's scheduled program holds without being told: all tables, and the schedules.
//
//   state   the program's own, or with schedules { '#state': its own, '#schedules': theirs }
//   parts   each dense table and reducer by its name; a sparse table as i32: for each row its count, columns and values
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { packSparseTable, unpackSparseTable } from '../../parameter-server/sparse-rows.ts';
import type { Parts, Plain } from '../../program/pass-state.ts';
import type { Snapshot } from '../../program/passes.ts';
import type { ScheduleScope } from '../../program/saved-schedules.ts';
import { createSchedule, type Schedule, type ScheduleState } from '../../scheduler/schedule.ts';
import type { ProgramActorContext } from '../context.ts';
import { checkPlainState } from './plain-state.ts';
import { listPersistentRegions } from './regions.ts';

type WithSchedules = { readonly '#state': Plain; readonly '#schedules': readonly ScheduleState[] };

const hasSchedules = (state: Plain): state is WithSchedules =>
  typeof state === 'object' && state !== null && '#schedules' in state;

/** Rank 0 saves its own copy of a table, which lacks what other hosts have written in place and not shared. */
function checkOwnedTables({ plan }: ProgramActorContext, named: Parts): void {
  const table = plan.tables.find(({ name, access }) => access === 'owned' && !(name in named));
  if (table === undefined || (plan.cluster?.size ?? 1) === 1) return;
  const rule = msg`--checkpoint saves rank 0's copy of the owned table "${table.name}", which other hosts write`;
  const remedy = `share its rows with rank 0 in the gather of walkPasses; if every pass does so already, name it in checkpoint: { ${table.name}: ${table.rows * table.rowBytes} }`;
  throw new SystemError('ERR_PROGRAM', msg`${rule}\n${remedy}`);
}

export function createUserState(actor: ProgramActorContext) {
  const { arena, plan, events } = actor;
  const sparse = plan.tables.filter(({ layout }) => layout === 'sparse');
  const regions = [...listPersistentRegions(plan)];
  const schedules: Schedule[] = [];
  let [isCollecting, hasCoordinator] = [
    (plan.keepEveryMs ?? plan.pauseBytesMax ?? plan.resume) !== undefined,
    false,
  ];
  const scope: ScheduleScope = {
    create(options) {
      const schedule = createSchedule(options);
      if (isCollecting) schedules.push(schedule);
      return schedule;
    },
    onCoordinator: () => void (hasCoordinator ||= isCollecting),
  };
  return {
    scope,
    denseParts: Object.fromEntries(regions.map(([name, { bytes }]) => [name, bytes])),
    /** @throws ERR_PROGRAM if a run with this first state could not be resumed */
    check(state: Plain, { parts, gathers }: { parts: Parts; gathers: boolean }): void {
      checkPlainState(state, arena.u8.buffer);
      if (!gathers) checkOwnedTables(actor, parts);
      if (!hasCoordinator) return;
      const rule = msg`--checkpoint cannot save the shards of createCoordinator, which live in the workers`;
      throw new SystemError(
        'ERR_PROGRAM',
        msg`${rule}\nuse createSchedule with its option schedulers`,
      );
    },
    /** Adds the schedules and the sparse tables. */
    save({ state, parts }: Pick<Snapshot, 'state' | 'parts'>): Pick<Snapshot, 'state' | 'parts'> {
      checkPlainState(state, arena.u8.buffer);
      const saved = schedules.map((schedule) => schedule.save());
      const packed = sparse.map((table) => [table.name, packSparseTable(arena, table)] as const);
      return {
        state: saved.length > 0 ? { '#state': state, '#schedules': saved } : state,
        parts: { ...parts, ...Object.fromEntries(packed) },
      };
    },
    /** Restores what `save` has added, and returns the rest. Schedules that are created later last only for a pass. */
    restore(snapshot: Snapshot | undefined): Snapshot | undefined {
      isCollecting = false;
      if (snapshot === undefined) return undefined;
      // Earlier releases saved only the tables that the program named.
      const lost = plan.tables.find(({ name }) => !(name in snapshot.parts));
      if (lost !== undefined) {
        events.offer({
          kind: 'log',
          line: `the checkpoint lacks table "${lost.name}", so the training starts over`,
        });
        return undefined;
      }
      const { state } = snapshot;
      if (hasSchedules(state))
        state['#schedules'].forEach((saved, i) => schedules[i]?.restore(saved));
      for (const table of sparse) unpackSparseTable(arena, table, snapshot.parts[table.name]!);
      const parts = Object.entries(snapshot.parts).filter(
        ([name]) => !sparse.some((table) => table.name === name),
      );
      return {
        ...snapshot,
        state: hasSchedules(state) ? state['#state'] : state,
        parts: Object.fromEntries(parts),
      };
    },
  };
}
