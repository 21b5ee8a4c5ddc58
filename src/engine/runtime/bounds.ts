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
import type { Arena } from '../memory/arena.ts';
import { breachOf, fence, guardBytes, openPlaces, type Place } from '../memory/guards.ts';
import { openPieces } from '../memory/pieces.ts';
import { controlLine, userConstants } from '../memory/layout.ts';
import { Stopped, type Activity } from '../parameter-server/control.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { openLock } from '../parameter-server/lock.ts';
import type { Room } from '../parameter-server/snapshot.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { Stage } from './context.ts';
import type { OwnArrays } from './own-arrays.ts';
import { ownBuffer } from './own-state.ts';
import { ledgerTable } from './plan.ts';
import { scratchOf } from './scratch.ts';

type Named = Place & { readonly name: string };
/** A memory region that a push reads, with a copy of its content. */
type Copy = Named & { readonly table: TablePlan; content: Uint8Array };
/** A guarded region for deltas of a table's rows; `target` is their address in the log. */
type Delta = Named & { readonly table: TablePlan; readonly target: number };

export type Bounds = {
  /** Allocates guarded memory for the table rows that a push reads; undefined in a run without checks. */
  readonly room?: (table: TablePlan) => Room;
  /** Wraps a log so that deltas are first written to guarded regions. */
  guard(log: DeltaLog): DeltaLog;
  /** Copies the deltas so far into the log, so that they can be folded while a function of the program runs. */
  settle(): void;
  /** Runs a function of the program. @throws ERR_PROGRAM when a kernel wrote outside its own memory */
  within<T>(now: Activity, act: () => T): T;
};

const unchecked: Bounds = {
  guard: (log) => log,
  settle: () => undefined,
  within: (_, act) => act(),
};

function beside({ name, bytes }: Named, breach: NonNullable<ReturnType<typeof breachOf>>) {
  const most = breach.bytes === guardBytes ? 'at least ' : '';
  const what = `a kernel wrote ${most}${breach.bytes} bytes ${breach.side} ${name}`;
  const remedy = 'look at the sizes and places that the kernel was called with';
  return new SystemError('ERR_PROGRAM', `${what}, which has ${bytes} bytes\n${remedy}`);
}

/** @throws ERR_PROGRAM if a kernel wrote into the guards around `place` */
function checkFence(arena: Arena, place: Named): void {
  const breach = breachOf(arena, place);
  if (breach === undefined) return;
  // Restores the guard: else the next check would find the same breach, and might name another worker.
  fence(arena, place);
  throw beside(place, breach);
}

function overwritten({ table, content }: Copy, now: Uint8Array): SystemError {
  const byte = content.findIndex((value, i) => value !== now[i]);
  const row = Math.floor(byte / table.rowBytes);
  const column = Math.floor((byte % table.rowBytes) / 4);
  const kind = table.access === 'rows' ? 'declared row' : 'row';
  const where = table.layout === 'dense' ? `${kind} ${row}, column ${column} of ` : '';
  const what = `a kernel wrote into ${where}table "${table.name}", which a push reads`;
  const remedy = 'changes go to the place that incRange or incRows returns';
  return new SystemError('ERR_PROGRAM', `${what}\n${remedy}`);
}

/** @throws ERR_PROGRAM if a kernel wrote into rows that a push reads */
function checkRead({ u8 }: Arena, copy: Copy): void {
  const now = u8.subarray(copy.at, copy.at + copy.bytes);
  if (Buffer.compare(now, copy.content) !== 0) throw overwritten(copy, now);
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
  const now = u8.subarray(0, before.length);
  if (Buffer.compare(now, before) === 0) return;
  const at = before.findIndex((byte, i) => byte !== now[i]);
  // Restores the constants: else every thread would find the same write.
  now.set(before);
  const what = `a kernel wrote to address ${at}, where constants and static variables of kernels lie`;
  const remedy = 'pass a place of ctx.array or ctx.scratch as an argument';
  throw new SystemError('ERR_PROGRAM', `${what}\n${remedy}`);
}

/** The guarded regions that exist for the whole run. */
function lastingOf(stage: Stage): Named[] {
  const { buffers, bufferBytes, tables, ownBuffers, pieces } = stage.plan;
  const declared = tables.filter(({ name, cache }) => name !== ledgerTable && !cache);
  return [
    { ...scratchOf(stage), name: 'the scratch of its thread' },
    ...declared.map(({ name, at, rows, rowBytes }) => {
      return { name: `table "${name}"`, at, bytes: rows * rowBytes };
    }),
    ...ownBuffers.map((name) => {
      const said = name === ownBuffer ? 'what its partitions keep' : `buffer "${name}"`;
      return { name: said, at: buffers[name] ?? 0, bytes: bufferBytes[name] ?? 0 };
    }),
    ...Object.entries(pieces).flatMap(([name, plan]) =>
      openPieces(stage.arena, plan)
        .rooms()
        .map((room) => ({ ...room, name: `a piece of "${name}"` })),
    ),
  ];
}

/** Wraps `log` to redirect its deltas: `place` returns the address for each delta. */
function placedLog(
  log: DeltaLog,
  place: (table: TablePlan, rows: string, target: number, bytes: number) => number,
): DeltaLog {
  return {
    ...log,
    range(table, first, count) {
      const rows = count === 1 ? `row ${first}` : `rows ${first} to ${first + count - 1}`;
      return place(table, rows, log.range(table, first, count), count * table.rowBytes);
    },
    rows(table, rowsAt, count) {
      const target = log.rows(table, rowsAt, count);
      return place(table, `${count} rows`, target, count * table.rowBytes);
    },
  };
}

/** Opens the bounds checks of a thread. `arrays`: the arrays that its program makes, which are checked, too. */
export function openBounds(stage: Stage, arrays: OwnArrays): Bounds {
  const { arena, control, thread, plan } = stage;
  if (plan.check !== true) return unchecked;
  const { u8 } = arena;
  const alone = openLock(arena, control, { held: controlLine.bounds, freed: controlLine.unbound });
  fence(arena, scratchOf(stage));
  const copies = new Map<number, Copy>();
  const reading = openPlaces(arena);
  const writing = openPlaces(arena);
  let deltas: Delta[] = [];
  let constants = new Uint8Array();

  const verify = () => {
    const made = arrays.places().map((place) => ({ ...place, name: 'an array of ctx.array' }));
    for (const place of [...deltas, ...copies.values(), ...made, ...lastingOf(stage)]) {
      checkFence(arena, place);
    }
    checkConstants(arena, constants);
    for (const delta of deltas) checkPadding(arena, delta);
    for (const copy of copies.values()) checkRead(arena, copy);
  };
  const verified = <T>(act: () => T): T => {
    try {
      return act();
    } catch (thrown) {
      // Check the guards first: an out-of-bounds write is a likelier root cause than the code that threw.
      if (!(thrown instanceof Stopped)) verify();
      throw thrown;
    }
  };
  const settle = () => {
    verify();
    for (const { at, bytes, target } of deltas) u8.copyWithin(target, at, at + bytes);
    deltas = [];
  };
  return {
    settle,
    room: (table) => (bytes) => {
      const at = reading.take(bytes);
      const name = `the rows of table "${table.name}" that a push reads`;
      copies.set(table.id, { at, bytes, name, table, content: new Uint8Array() });
      return at;
    },
    guard: (log) =>
      placedLog(log, (table, rows, target, bytes) => {
        const at = writing.take(bytes);
        u8.fill(0, at, at + bytes);
        const name = `the delta of table "${table.name}", ${rows}`;
        deltas.push({ at, bytes, target, name, table });
        return at;
      }),
    within(now, act) {
      control.setActivity(thread, 'waitingForWork');
      return alone.write(() => {
        control.setActivity(thread, now);
        for (const copy of copies.values()) {
          copy.content = u8.slice(copy.at, copy.at + copy.bytes);
        }
        constants = u8.slice(0, userConstants.to);
        const result = verified(act);
        settle();
        copies.clear();
        reading.clear();
        writing.clear();
        return result;
      });
    },
  };
}
