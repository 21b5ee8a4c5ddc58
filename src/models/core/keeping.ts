// Checkpointing: builds the request fields and hooks that save and resume the state of a run.
import { limits } from '../../base/limits.ts';
import type { Kept } from '../../engine/program/passes.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import type { RunHooks } from '../../engine/supervisor/host.ts';
import { shareOf, withFiles } from '../../engine/supervisor/rests.ts';
import type { Session, StateFiles } from './model.ts';

/** Loads all parts of the state into memory, for a host that cannot read files during a run. */
async function inMemory(kept: Kept, files: StateFiles): Promise<Kept> {
  const parts = Object.entries(kept.filed ?? {}).map(([name, bytes]) => {
    return { name, from: 0, bytes, into: new Uint8Array(new SharedArrayBuffer(bytes)) };
  });
  await files.read(parts);
  return withFiles(kept, Object.fromEntries(parts.map(({ name, into }) => [name, into])));
}

/** The request fields and hooks for a checkpointed run. Both are empty if the session keeps no state. */
export async function keepingOf({ keeping, world, host }: Session, program: AnyProgram) {
  if (keeping === undefined) return { request: {}, hooks: {} };
  const { resume, keep, files } = keeping.begin(program.name);
  const canFile = host.files === true && files !== undefined;
  const isFiled = resume?.filed !== undefined && !canFile && files !== undefined;
  const known = isFiled ? await inMemory(resume, files) : resume;
  const onFiling: RunHooks['onFiling'] = async ({ way, parts }) => {
    if (way === 'save') return files?.save(parts);
    const { u8 } = host.arena;
    const places = parts.map((part) => {
      return { ...part, into: u8.subarray(part.at, part.at + part.bytes) };
    });
    return files?.read(places);
  };
  return {
    request: {
      resume: known && shareOf(known, world.rank),
      keepEveryMs: keeping.everyMs,
      ...(canFile && { filedFrom: limits.filedStateBytes }),
    },
    hooks: { onKept: keep, ...(canFile && { onFiling }) },
  };
}
