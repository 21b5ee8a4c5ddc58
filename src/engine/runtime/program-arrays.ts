// Arrays that a program makes for its kernels with `ctx.array`. An array made in a push lasts until the push ends,
// and the next push reuses its memory. All other arrays last as long as the run.
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import { viewArray, arrayBytes, type ArrayOf, type ArrayType } from '../memory/arrays.ts';
import { writeGuards, guardBytes, type Region } from '../memory/guards.ts';

export type ProgramArrays = {
  make<T extends ArrayType>(type: T, length: number): ArrayOf<T>;
  /** Begins a push: frees the arrays of the last one. */
  nextPush(): void;
  /** The memory regions in use. With bounds checks on, they have guards around them. */
  regions(): readonly Region[];
};

/** @throws ERR_PROGRAM */
function countArrayBytes(type: ArrayType, length: number): number {
  const size = arrayBytes(type);
  if (size !== undefined && Number.isInteger(length) && length >= 0) return size * length;
  const rule = "ctx.array takes a type and a length, as in ctx.array('f32', 100)";
  const remedy = 'types are f32, f64, i32, u32 and u8';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${String(type)} and ${length}\n${remedy}`);
}

export function createProgramArrays(arena: Arena, check = false): ProgramArrays {
  const persistent: Region[] = [];
  /** Memory for the arrays of pushes: the n-th array of every push gets the n-th slot. */
  const slots: Region[] = [];
  let used: Region[] = [];
  let isPushing = false;

  const allocate = (bytes: number): Region => {
    const guards = check ? guardBytes : 0;
    return { at: arena.allocate(bytes + 2 * guards) + guards, bytes };
  };
  const take = (bytes: number): Region => {
    if (!isPushing) {
      const region = allocate(bytes);
      persistent.push(region);
      return region;
    }
    const number = used.length;
    const existing = slots[number];
    // A slot that is too small is replaced by one of twice the size: the old memory is lost until the run ends.
    const slot =
      existing && existing.bytes >= bytes ? existing : allocate(existing ? 2 * bytes : bytes);
    slots[number] = slot;
    const region = { at: slot.at, bytes };
    used.push(region);
    return region;
  };
  return {
    make(type, length) {
      const region = take(countArrayBytes(type, length));
      if (check) writeGuards(arena, region);
      arena.wipe(region.at, region.bytes);
      return viewArray(arena, type, { at: region.at, length });
    },
    nextPush() {
      isPushing = true;
      used = [];
    },
    regions: () => [...persistent, ...used],
  };
}
