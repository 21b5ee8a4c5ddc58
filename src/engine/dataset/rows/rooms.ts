// A per-thread pool of reusable buffers for data read from a file.
import { align } from '../../memory/address.ts';
import type { Arena } from '../../memory/arena.ts';

/** Over-allocation factor of a new buffer: its next use may need a little more. */
export const spare = 1.25;

export type Room = { readonly at: number; readonly bytes: number };

export type Rooms = {
  take(bytes: number): Room;
  give(room: Room): void;
};

export function openRooms({ arena }: { readonly arena: Pick<Arena, 'allocate'> }): Rooms {
  const free: Room[] = [];
  return {
    take(bytes) {
      // Best fit, because many buffers may be in use at once.
      const found = free.reduce((best, room, i) => {
        if (room.bytes < bytes) return best;
        return best < 0 || room.bytes < free[best]!.bytes ? i : best;
      }, -1);
      if (found >= 0) return free.splice(found, 1)[0]!;
      const wanted = align(bytes * spare, 16);
      return { at: arena.allocate(wanted), bytes: wanted };
    },
    give: (room) => void free.push(room),
  };
}
