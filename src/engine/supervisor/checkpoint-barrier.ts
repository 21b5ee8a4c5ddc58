// Checkpoints runs on several hosts that must pause to be saved (see runtime/checkpoint/between-passes.ts). The hosts
// send their parts of the state to rank 0, or write them to files if the state is large. Then the run continues.
//
//   passes ─▶ │ parts to rank 0 │ ─▶ passes ─▶ │ parts to rank 0 │ ─▶ …
import { collective, type Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { LocalSlice, Snapshot } from '../program/passes.ts';
import type { Parts } from '../program/pass-state.ts';
import type { AnyProgram } from '../program/program.ts';
import {
  copyLocalState,
  describeSavedState,
  needsPauseToSave,
} from '../runtime/checkpoint/between-passes.ts';
import {
  resolvePartNames,
  rankedPartName,
  listStateRegions,
  type StateRegions,
} from '../runtime/checkpoint/regions.ts';
import { joinPieces } from '../runtime/checkpoint/piece-tasks.ts';
import type { RunRequest } from '../runtime/plan.ts';
import type { JobHost, RunHooks, RunResult } from './host.ts';
import { mergeRunResults } from './run-result.ts';

type SnapshotParts = Snapshot['parts'];

/** The parts of a saved state that host `rank` resumes from. If the number of hosts has changed, see `resolvePartNames`. */
export function selectRankParts(snapshot: Snapshot, rank: number): Snapshot {
  const names = resolvePartNames(snapshot.parts, snapshot, rank);
  const parts = [...names].map(
    ([name, storedName]) => [name, snapshot.parts[storedName]!] as const,
  );
  return { ...snapshot, parts: Object.fromEntries(parts) };
}

/** Merges the contents of a state's files into it, for a host that cannot read files during a run. */
export function mergeFileParts({ filed: _, ...snapshot }: Snapshot, read: SnapshotParts): Snapshot {
  return { ...snapshot, parts: { ...snapshot.parts, ...joinPieces(read) } };
}

/** The parts that this host contributes, under their names in the saved state. Only rank 0 contributes shared parts. */
function listLocalSlices(parts: Parts, regions: StateRegions, rank: number): readonly LocalSlice[] {
  return Object.entries(parts).flatMap(([name, bytes]) => {
    const { kind, at, from, whole } = regions.get(name)!;
    if (kind === 'owned') return [{ name, at, from, bytes, whole }];
    if (kind === 'shared' && rank > 0) return [];
    return [{ name: rankedPartName(name, rank), at, from: 0, bytes, whole: bytes }];
  });
}

type SliceHeader = Omit<LocalSlice, 'at'>;

/** Gathers the parts of all hosts on rank 0; other ranks get nothing. `headers` lists each host's parts. */
async function gatherParts(
  { comm, rank }: { readonly comm: Communicator; readonly rank: number },
  slices: readonly LocalSlice[],
  {
    headers,
    u8,
  }: { readonly headers: readonly (readonly SliceHeader[])[]; readonly u8: Uint8Array },
): Promise<SnapshotParts> {
  const localBytes = slices.map(({ at, bytes }) => u8.subarray(at, at + bytes));
  const all = await comm.gather(rank === 0 ? new Uint8Array(0) : Buffer.concat(localBytes), 0);
  const whole: Record<string, Uint8Array> = {};
  for (const [host, hostHeaders] of (rank === 0 ? headers : []).entries()) {
    let at = 0;
    for (const [i, { name, from, bytes, whole: size }] of hostHeaders.entries()) {
      whole[name] ??= new Uint8Array(size);
      whole[name].set(host === 0 ? localBytes[i]! : all[host]!.subarray(at, at + bytes), from);
      at += bytes;
    }
  }
  return whole;
}

/**
 * Allocates the arrays for the state that a run continues from. They are shared, so threads need no copies. They are
 * reused at every checkpoint barrier, because V8 is slow to free shared buffers.
 */
function createBufferCache() {
  const buffers = new Map<string, Uint8Array>();
  return (name: string, bytes: number): Uint8Array => {
    const existing = buffers.get(name);
    const buffer =
      existing?.length === bytes ? existing : new Uint8Array(new SharedArrayBuffer(bytes));
    buffers.set(name, buffer);
    return buffer;
  };
}

/** Runs a program to its end, saving and restarting it at every checkpoint barrier. */
export async function runWithCheckpoints(
  {
    host,
    world,
    runProgram = host.run.bind(host),
  }: {
    readonly host: JobHost;
    readonly world: World;
    readonly runProgram?: JobHost['run'] | undefined;
  },
  program: AnyProgram,
  request: RunRequest,
  hooks: RunHooks,
): Promise<RunResult> {
  const mark = host.arena.mark();
  let before: RunResult | undefined;
  let { resume } = request;
  const allocate = createBufferCache();
  for (;;) {
    const goesOn = before !== undefined;
    const result = mergeRunResults(
      before,
      await runProgram(
        program,
        { ...request, resume, goesOn, shares: world.shares, ...(goesOn && { keptAgoMs: 0 }) },
        hooks,
      ),
    );
    const { plan } = result;
    if (!needsPauseToSave({ plan, program })) return result;
    const next = await collective(world, 'state', async (comm) => {
      const isEarly = host.endedBy !== undefined;
      const [first] = await comm.allGather({
        clocks: result.clocks,
        rests: result.rests === true,
        isEarly,
      });
      if (!first?.rests && !first?.isEarly) return undefined;
      const { parts } = describeSavedState({ plan, program })!;
      const { arena } = host;
      const regions = listStateRegions(plan);
      const snapshot = copyLocalState(arena, { plan, program }, first.clocks, allocate);
      const { rank } = world;
      const slices = listLocalSlices(parts, regions, rank);
      const headers = await comm.allGather<readonly SliceHeader[]>(
        slices.map(({ at: _, ...header }) => header),
      );
      const all = headers.flat();
      const keep = (content: Pick<Snapshot, 'parts' | 'filed'>) =>
        hooks.onKept?.({ ...snapshot, ...content, ...(host.beginHold?.() && { isHeld: true }) });
      if (all.reduce((sum, { bytes }) => sum + bytes, 0) > (request.filedFrom ?? Infinity)) {
        await hooks.onFiling?.({ way: 'save', number: 0, parts: slices });
        const filed = Object.fromEntries(all.map(({ name, whole }) => [name, whole]));
        if (rank === 0) keep({ parts: {}, filed });
      } else {
        const whole = await gatherParts({ comm, rank }, slices, { headers, u8: arena.u8 });
        if (rank === 0) keep({ parts: whole });
      }
      return first.rests ? snapshot : undefined;
    });
    if (next === undefined) return result;
    host.arena.release(mark);
    [before, resume] = [result, next];
  }
}
