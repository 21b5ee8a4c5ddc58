// Checkpoints runs on several hosts that must pause to be saved ("rest": runtime/keeping/between-passes.ts). The hosts
// send their parts of the state to rank 0, or write them to files if the state is large. Then the run continues.
//
//   passes ─▶ │ parts to rank 0 │ ─▶ passes ─▶ │ parts to rank 0 │ ─▶ …
import { together, type Talk } from '../../base/together.ts';
import type { World } from '../../base/world.ts';
import type { HeldBytes, Kept } from '../program/passes.ts';
import type { Parts } from '../program/pass-state.ts';
import type { AnyProgram } from '../program/program.ts';
import { keptOf, rests } from '../runtime/keeping/between-passes.ts';
import { copyParts, namesFor, ownName, placesOf, type Places } from '../runtime/keeping/places.ts';
import { joinPieces } from '../runtime/keeping/piece-works.ts';
import type { RunRequest } from '../runtime/plan.ts';
import type { JobHost, RunHooks, RunResult } from './host.ts';
import { joined } from './run-result.ts';

type KeptParts = Kept['parts'];

/** The parts of a saved state that host `rank` resumes from. If the number of hosts has changed, see `namesFor`. */
export function shareOf(kept: Kept, rank: number): Kept {
  const names = namesFor(kept.parts, kept, rank);
  const parts = [...names].map(([name, own]) => [name, kept.parts[own]!] as const);
  return { ...kept, parts: Object.fromEntries(parts) };
}

/** Merges the contents of a state's files into it, for a host that cannot read files during a run. */
export function withFiles({ filed: _, ...kept }: Kept, read: KeptParts): Kept {
  return { ...kept, parts: { ...kept.parts, ...joinPieces(read) } };
}

/** The parts that this host contributes, under their names in the saved state. Only rank 0 contributes shared parts. */
function heldHere(parts: Parts, places: Places, rank: number): readonly HeldBytes[] {
  return Object.entries(parts).flatMap(([name, bytes]) => {
    const { kind, at, from, whole } = places.get(name)!;
    if (kind === 'owned') return [{ name, at, from, bytes, whole }];
    if (kind === 'shared' && rank > 0) return [];
    return [{ name: ownName(name, rank), at, from: 0, bytes, whole: bytes }];
  });
}

type Head = Omit<HeldBytes, 'at'>;

/** Gathers the parts of all hosts on rank 0; other ranks get nothing. `heads` lists each host's parts. */
async function bringTogether(
  { talk, rank }: { readonly talk: Talk; readonly rank: number },
  held: readonly HeldBytes[],
  { heads, u8 }: { readonly heads: readonly (readonly Head[])[]; readonly u8: Uint8Array },
): Promise<KeptParts> {
  const own = held.map(({ at, bytes }) => u8.subarray(at, at + bytes));
  const all = await talk.gather(rank === 0 ? new Uint8Array(0) : Buffer.concat(own), 0);
  const whole: Record<string, Uint8Array> = {};
  for (const [host, ofHost] of (rank === 0 ? heads : []).entries()) {
    let at = 0;
    for (const [i, { name, from, bytes, whole: size }] of ofHost.entries()) {
      whole[name] ??= new Uint8Array(size);
      whole[name].set(host === 0 ? own[i]! : all[host]!.subarray(at, at + bytes), from);
      at += bytes;
    }
  }
  return whole;
}

/**
 * Allocates the arrays for the state that a run continues from. They are shared, so threads need no copies. They are
 * reused at every rest, because V8 is slow to free shared buffers.
 */
function openRooms() {
  const rooms = new Map<string, Uint8Array>();
  return (name: string, bytes: number): Uint8Array => {
    const known = rooms.get(name);
    const room = known?.length === bytes ? known : new Uint8Array(new SharedArrayBuffer(bytes));
    rooms.set(name, room);
    return room;
  };
}

/** Runs a program to its end, saving and restarting it at every rest. */
export async function runWithRests(
  { host, world }: { readonly host: JobHost; readonly world: World },
  program: AnyProgram,
  request: RunRequest,
  hooks: RunHooks,
): Promise<RunResult> {
  const mark = host.arena.mark();
  let before: RunResult | undefined;
  let { resume } = request;
  const roomFor = openRooms();
  for (;;) {
    const goesOn = before !== undefined;
    const done = joined(before, await host.run(program, { ...request, resume, goesOn }, hooks));
    const { plan } = done;
    if (!rests({ plan, program })) return done;
    const next = await together(world, 'state', async (talk) => {
      const isEarly = host.endedBy !== undefined;
      const [first] = await talk.exchange({
        clocks: done.clocks,
        rests: done.rests === true,
        isEarly,
      });
      if (!first?.rests && !first?.isEarly) return undefined;
      const { parts, pass } = keptOf({ plan, program })!;
      const { arena } = host;
      const places = placesOf(plan);
      const own = copyParts(arena, places, parts, roomFor);
      const last = Math.floor(first.clocks / pass);
      const kept = {
        clock: last * pass,
        pass: last,
        partitions: plan.partitions,
        hosts: world.size,
        state: null,
      };
      const { rank } = world;
      const held = heldHere(parts, places, rank);
      const heads = await talk.exchange<readonly Head[]>(held.map(({ at: _, ...head }) => head));
      const all = heads.flat();
      if (all.reduce((sum, { bytes }) => sum + bytes, 0) > (request.filedFrom ?? Infinity)) {
        await hooks.onFiling?.({ way: 'save', number: 0, parts: held });
        const filed = Object.fromEntries(all.map(({ name, whole }) => [name, whole]));
        if (rank === 0) hooks.onKept?.({ ...kept, parts: {}, filed });
      } else {
        const whole = await bringTogether({ talk, rank }, held, { heads, u8: arena.u8 });
        if (rank === 0) hooks.onKept?.({ ...kept, parts: whole });
      }
      return first.rests ? { ...kept, parts: own } : undefined;
    });
    if (next === undefined) return done;
    host.arena.release(mark);
    [before, resume] = [done, next];
  }
}
