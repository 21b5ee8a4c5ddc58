// Memory layout of the activations ("rooms") of the rows that pass through a network.
import { padded, sampleBytes, type Layer, type Net } from './network.ts';
import { align } from '../../engine/memory/address.ts';

export type Rooms = ReturnType<typeof roomsFor>;

/** Offsets of each layer's outputs, for `rows` rows in `groups` groups that are normalized separately. */
export function roomsFor(net: Net, rows: number, groups: number) {
  const { layers, features, sparse } = net;
  let bytes = 0;
  const take = (size: number) => {
    const at = bytes;
    bytes += align(size, 64);
    return at;
  };
  const x = take(sparse ? 0 : rows * padded(features));
  const each = (of: (layer: Layer, l: number) => number) =>
    layers.map((layer, l) => take(of(layer, l)));
  const whole = (_: Layer, l: number) => rows * sampleBytes(net, l);
  return {
    x,
    z: each(whole),
    a: each(whole),
    hat: each((layer, l) => (layer.normed ? whole(layer, l) : 0)),
    /** For each group: μ, σ², and the gradients of β and γ. */
    moments: each(({ normed, rowBytes }) => (normed ? groups * 4 * rowBytes : 0)),
    /** For each group, the gradient with respect to the weights of a user's kernel. */
    own: each(({ own, rowBytes }) => groups * (own?.rows ?? 0) * rowBytes),
    bytes,
  };
}

/** Images are processed in chunks, so that the widest layer's output stays below this size and in the cache. */
const atOnceBytes = 2 ** 20;

/** Number of rows that pass through a network at once, at most `count`. */
export function rowsAtOnce(net: Net, count: number): number {
  if (net.layers.every(({ window }) => window === undefined)) return count;
  const widest = Math.max(...net.layers.map((_, l) => sampleBytes(net, l)));
  return Math.min(count, Math.max(1, Math.floor(atOnceBytes / widest)));
}

/** Rows per group. With batch normalization a group is normalized together; without it a group is one tile. */
const groupRows = { normed: 32, plain: 4 } as const;

const groupSize = ({ layers }: Net): number =>
  layers.some(({ normed }) => normed) ? groupRows.normed : groupRows.plain;

/** Number of groups of a batch. No group has more than one and a half times the usual number of rows. */
export const groupsOf = (net: Net, rows: number): number =>
  Math.max(1, Math.round(rows / groupSize(net)));

/** Maximum rows per piece, for batches of up to `most` rows. A piece is a run of whole groups, computed at once. */
export function pieceRows(net: Net, most: number): number {
  return Math.min(most, Math.max(1.5 * groupSize(net), rowsAtOnce(net, most)));
}

/** Rows [first, first + count) of the memory at `at`, in groups that are normalized separately. */
export type Part = {
  readonly at: number;
  readonly rooms: Rooms;
  readonly first: number;
  readonly count: number;
  /** Each group's first row, then the end of the last. Undefined in evaluation, which normalizes by running moments. */
  readonly groups: readonly number[] | undefined;
  /** Index of the first group. */
  readonly group: number;
  /** Seed of dropout masks. */
  readonly seed: number;
};

/** Address of a part's first row in a layer's output. Layer −1 stands for the input columns. */
export function placeIn(net: Net, part: Part, room: 'z' | 'a' | 'hat', l: number): number {
  const { at, rooms, first } = part;
  return at + (l < 0 ? rooms.x : rooms[room][l]!) + first * sampleBytes(net, l);
}

export const momentsAt = ({ at, rooms }: Part, { rowBytes }: Layer, l: number, group: number) =>
  at + rooms.moments[l]! + group * 4 * rowBytes;

/** Divides the part into pieces of whole groups. Each piece passes through the network at once. */
export function piecesOf(net: Net, part: Part): readonly Part[] {
  const { groups, count } = part;
  const most = rowsAtOnce(net, count);
  if (groups === undefined || most === count) return [part];
  const pieces: Part[] = [];
  for (let from = 0, to = 1; from + 1 < groups.length; from = to++) {
    while (to + 1 < groups.length && groups[to + 1]! - groups[from]! <= most) to++;
    const own = { first: groups[from]!, count: groups[to]! - groups[from]! };
    pieces.push({ ...part, ...own, groups: groups.slice(from, to + 1), group: part.group + from });
  }
  return pieces;
}

/** Calls `act` for each group of a part, with its index, its first row and its row count. */
export function eachGroup(
  { groups, group, first, count }: Part,
  act: (group: number, from: number, rows: number) => void,
): void {
  if (groups === undefined) return act(-1, 0, count);
  for (let i = 0; i + 1 < groups.length; i++) {
    act(group + i, groups[i]! - first, groups[i + 1]! - groups[i]!);
  }
}
