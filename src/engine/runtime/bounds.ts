// Bounds checks of kernels, for --check and simulations. Only one of a program's functions runs on a host at a time,
// and after each, all of the program's memory is checked.
//
//   tables, buffers, scratch    have guards around them, filled once
//   rows that a push reads      are copied between guards, and the copy must not change
//   deltas                      are written between guards and copied into the log; the padding of rows must stay 0
//   constants of kernels        must not change; nor may a module's static variables, which share their memory region
//
// Runs without checks do not use this file.
import { SystemError } from '../../base/errors.ts';
import type { Arena, BufferAllocator } from '../memory/arena.ts';
import {
  findOverrun,
  writeGuards,
  guardBytes,
  createGuardedAllocator,
  type Region,
} from '../memory/guards.ts';
import { openPieces } from '../memory/pieces.ts';
import { userConstants } from '../memory/layout.ts';
import { Stopped, type Activity } from '../parameter-server/control.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { createLock } from '../parameter-server/lock.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { ProgramActorContext } from './context.ts';
import type { ProgramArrays } from './program-arrays.ts';
import { partitionStateBuffer } from './partition-state.ts';
import { ledgerTable } from './plan.ts';
import { programScratch } from './scratch.ts';

type NamedRegion = Region & { readonly name: string };
/** A memory region that a push reads, with a copy of its content. */
type Copy = NamedRegion & { readonly table: TablePlan; content: Uint8Array };
/** A guarded region for deltas of a table's rows; `target` is their address in the log. */
type Delta = NamedRegion & { readonly table: TablePlan; readonly target: number };

export type BoundsChecker = {
  /** Allocates guarded memory for the table rows that a push reads; undefined in a run without checks. */
  readonly createAllocator?: (table: TablePlan) => BufferAllocator;
  /** Wraps a log so that deltas are first written to guarded regions. */
  guard(log: DeltaLog): DeltaLog;
  /** Copies the deltas so far into the log, so that they can be folded while a function of the program runs. */
  commit(): void;
  /** Runs a function of the program. @throws ERR_PROGRAM when a kernel wrote outside its own memory */
  runChecked<T>(activity: Activity, action: () => T): T;
};

export const unchecked: BoundsChecker = {
  guard: (log) => log,
  commit: () => undefined,
  runChecked: (_, action) => action(),
};

function overrunError(
  { name, bytes }: NamedRegion,
  overrun: NonNullable<ReturnType<typeof findOverrun>>,
) {
  const qualifier = overrun.bytes === guardBytes ? 'at least ' : '';
  const what = `a kernel wrote ${qualifier}${overrun.bytes} bytes ${overrun.side} ${name}`;
  const remedy = 'check the sizes and addresses passed to the kernel';
  return new SystemError('ERR_PROGRAM', `${what}, which has ${bytes} bytes\n${remedy}`);
}

/** @throws ERR_PROGRAM if a kernel wrote into the guards around `region` */
function checkGuards(arena: Arena, region: NamedRegion): void {
  const overrun = findOverrun(arena, region);
  if (overrun === undefined) return;
  // Restores the guard: else the next check would find the same overrun, and might name another worker.
  writeGuards(arena, region);
  throw overrunError(region, overrun);
}

function overwriteError({ table, content }: Copy, current: Uint8Array): SystemError {
  const byte = content.findIndex((value, i) => value !== current[i]);
  const row = Math.floor(byte / table.rowBytes);
  const column = Math.floor((byte % table.rowBytes) / 4);
  const kind = table.access === 'rows' ? 'declared row' : 'row';
  const where = table.layout === 'dense' ? `${kind} ${row}, column ${column} of ` : '';
  const what = `a kernel wrote into ${where}table "${table.name}", which a push reads`;
  const remedy = 'write updates to the address that incRange or incRows returns';
  return new SystemError('ERR_PROGRAM', `${what}\n${remedy}`);
}

/** @throws ERR_PROGRAM if a kernel wrote into rows that a push reads */
function checkRead({ u8 }: Arena, copy: Copy): void {
  const current = u8.subarray(copy.at, copy.at + copy.bytes);
  if (Buffer.compare(current, copy.content) !== 0) throw overwriteError(copy, current);
}

/** @throws ERR_PROGRAM if a kernel wrote between the last column of a row and the next row */
function checkPadding({ f32 }: Arena, { at, bytes, name, table }: Delta): void {
  const { columns, rowBytes } = table;
  for (let row = at / 4; row < (at + bytes) / 4; row += rowBytes / 4) {
    if (f32.subarray(row + columns, row + rowBytes / 4).every((value) => value === 0)) continue;
    const what = `a kernel wrote between two rows of ${name}`;
    const rule = `rows of ${columns} columns are ${rowBytes} bytes apart, not ${4 * columns}`;
    const remedy = `row r begins at r * ctx.table('${table.name}').rowBytes`;
    throw new SystemError('ERR_PROGRAM', `${what}: ${rule}\n${remedy}`);
  }
}

/** @throws ERR_PROGRAM if a kernel wrote to constants, or to a static variable */
function checkConstants({ u8 }: Arena, before: Uint8Array): void {
  const current = u8.subarray(0, before.length);
  if (Buffer.compare(current, before) === 0) return;
  const at = before.findIndex((byte, i) => byte !== current[i]);
  // Restores the constants: else every thread would find the same write.
  current.set(before);
  const what = `a kernel wrote to address ${at}, which holds the kernels' constants and static variables`;
  const remedy = 'pass an address from ctx.array or ctx.scratch as an argument';
  throw new SystemError('ERR_PROGRAM', `${what}\n${remedy}`);
}

/** The guarded regions that exist for the whole run. */
function listPersistentRegions(actor: ProgramActorContext): NamedRegion[] {
  const { buffers, bufferBytes, tables, ownBuffers, pieces } = actor.plan;
  const declared = tables.filter(({ name, cache }) => name !== ledgerTable && !cache);
  return [
    { ...programScratch(actor), name: "the thread's scratch memory" },
    ...declared.map(({ name, at, rows, rowBytes }) => {
      return { name: `table "${name}"`, at, bytes: rows * rowBytes };
    }),
    ...ownBuffers.map((name) => {
      const label =
        name === partitionStateBuffer ? 'the state of its partitions' : `buffer "${name}"`;
      return { name: label, at: buffers[name] ?? 0, bytes: bufferBytes[name] ?? 0 };
    }),
    ...Object.entries(pieces).flatMap(([name, plan]) =>
      openPieces(actor.arena, plan)
        .rooms()
        .map((buffer) => ({ ...buffer, name: `a piece of "${name}"` })),
    ),
  ];
}

/** Wraps `log` to redirect its deltas: `redirect` returns the address for each delta. */
function redirectLog(
  log: DeltaLog,
  redirect: (table: TablePlan, rows: string, target: number, bytes: number) => number,
): DeltaLog {
  return {
    ...log,
    range(table, first, count) {
      const rows = count === 1 ? `row ${first}` : `rows ${first} to ${first + count - 1}`;
      return redirect(table, rows, log.range(table, first, count), count * table.rowBytes);
    },
    rows(table, rowsAt, count) {
      const target = log.rows(table, rowsAt, count);
      return redirect(table, `${count} rows`, target, count * table.rowBytes);
    },
  };
}

/** Checks all of the program's memory. @throws ERR_PROGRAM if a kernel wrote outside its own */
function checkMemory(
  actor: ProgramActorContext,
  arrays: ProgramArrays,
  deltas: readonly Delta[],
  copies: ReadonlyMap<number, Copy>,
  constants: Uint8Array,
): void {
  const { arena } = actor;
  const arrayRegions = arrays
    .regions()
    .map((region) => ({ ...region, name: 'an array of ctx.array' }));
  for (const region of [
    ...deltas,
    ...copies.values(),
    ...arrayRegions,
    ...listPersistentRegions(actor),
  ]) {
    checkGuards(arena, region);
  }
  checkConstants(arena, constants);
  for (const delta of deltas) checkPadding(arena, delta);
  for (const copy of copies.values()) checkRead(arena, copy);
}

/** Creates the bounds checks of a thread. `arrays`: the arrays that its program makes, which are checked, too. */
export function createBoundsChecker(
  actor: ProgramActorContext,
  arrays: ProgramArrays,
): BoundsChecker {
  const { arena, control, thread, plan } = actor;
  if (plan.check !== true) return unchecked;
  const { u8 } = arena;
  const exclusiveLock = createLock(arena, control, {
    thread,
    name: 'bounds',
  });
  writeGuards(arena, programScratch(actor));
  const copies = new Map<number, Copy>();
  const readRegions = createGuardedAllocator(arena);
  const deltaRegions = createGuardedAllocator(arena);
  let deltas: Delta[] = [];
  let constants = new Uint8Array();

  const verify = () => checkMemory(actor, arrays, deltas, copies, constants);
  const runVerified = <T>(action: () => T): T => {
    try {
      return action();
    } catch (thrown) {
      // Check the guards first: an out-of-bounds write is a likelier root cause than the code that threw.
      if (!(thrown instanceof Stopped)) verify();
      throw thrown;
    }
  };
  const commit = () => {
    verify();
    for (const { at, bytes, target } of deltas) u8.copyWithin(target, at, at + bytes);
    deltas = [];
  };
  return {
    commit,
    createAllocator: (table) => (bytes) => {
      const at = readRegions.take(bytes);
      const name = `the rows of table "${table.name}" that a push reads`;
      copies.set(table.id, { at, bytes, name, table, content: new Uint8Array() });
      return at;
    },
    guard: (log) =>
      redirectLog(log, (table, rows, target, bytes) => {
        // The runtime updates the ledger after the push, when guarded deltas have been committed.
        if (table.name === ledgerTable) return target;
        const at = deltaRegions.take(bytes);
        u8.fill(0, at, at + bytes);
        const name = `the delta of table "${table.name}", ${rows}`;
        deltas.push({ at, bytes, target, name, table });
        return at;
      }),
    runChecked(activity, action) {
      control.setActivity(thread, 'waitingForWork');
      return exclusiveLock.write(() => {
        control.setActivity(thread, activity);
        for (const copy of copies.values()) {
          copy.content = u8.slice(copy.at, copy.at + copy.bytes);
        }
        constants = u8.slice(0, userConstants.to);
        const result = runVerified(action);
        commit();
        copies.clear();
        readRegions.clear();
        deltaRegions.clear();
        return result;
      });
    },
  };
}
