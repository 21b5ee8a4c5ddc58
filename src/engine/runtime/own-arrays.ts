// Arrays that a program makes for its kernels with `ctx.array`. An array made in a push lasts until the push ends,
// and the next push reuses its memory. All other arrays last as long as the run.
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import { arrayAt, arrayBytes, type ArrayOf, type ArrayType } from '../memory/arrays.ts';
import { fence, guardBytes, type Place } from '../memory/guards.ts';

export type OwnArrays = {
  make<T extends ArrayType>(type: T, length: number): ArrayOf<T>;
  /** Begins a push: frees the arrays of the last one. */
  nextPush(): void;
  /** The memory regions in use. With bounds checks on, they have guards around them. */
  places(): readonly Place[];
};

/** @throws ERR_PROGRAM */
function bytesOf(type: ArrayType, length: number): number {
  const size = arrayBytes(type);
  if (size !== undefined && Number.isInteger(length) && length >= 0) return size * length;
  const rule = "ctx.array takes a type and a length, as in ctx.array('f32', 100)";
  const remedy = 'types are f32, f64, i32, u32 and u8';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${String(type)} and ${length}\n${remedy}`);
}

export function openOwnArrays(arena: Arena, check = false): OwnArrays {
  const lasting: Place[] = [];
  /** Memory for the arrays of pushes: the n-th array of every push gets the n-th slot. */
  const slots: Place[] = [];
  let used: Place[] = [];
  let isPushing = false;

  const allocate = (bytes: number): Place => {
    const guards = check ? guardBytes : 0;
    return { at: arena.allocate(bytes + 2 * guards) + guards, bytes };
  };
  const take = (bytes: number): Place => {
    if (!isPushing) {
      const place = allocate(bytes);
      lasting.push(place);
      return place;
    }
    const number = used.length;
    const known = slots[number];
    // A slot that is too small is replaced by one of twice the size: the old memory is lost until the run ends.
    const slot = known && known.bytes >= bytes ? known : allocate(known ? 2 * bytes : bytes);
    slots[number] = slot;
    const place = { at: slot.at, bytes };
    used.push(place);
    return place;
  };
  return {
    make(type, length) {
      const place = take(bytesOf(type, length));
      if (check) fence(arena, place);
      return arrayAt(arena, type, { at: place.at, length }).fill(0) as ArrayOf<typeof type>;
    },
    nextPush() {
      isPushing = true;
      used = [];
    },
    places: () => [...lasting, ...used],
  };
}
