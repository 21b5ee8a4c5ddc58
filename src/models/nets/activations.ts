// Memory layout of the activations of the rows that pass through a network.
import { maxBy } from '../../base/lists.ts';
import { paddedRowBytes, sampleBytes, type Layer, type Net } from './network.ts';
import { align } from '../../engine/memory/address.ts';

export type ActivationLayout = ReturnType<typeof layOutActivations>;

/** Offsets of each layer's outputs, for `rows` rows in `groups` groups that are normalized separately. */
export function layOutActivations(net: Net, rows: number, groups: number) {
  const { layers, features, sparse } = net;
  let bytes = 0;
  const reserve = (size: number) => {
    const at = bytes;
    bytes += align(size, 64);
    return at;
  };
  const x = reserve(sparse ? 0 : rows * paddedRowBytes(features));
  const reservePerLayer = (countBytes: (layer: Layer, l: number) => number) =>
    layers.map((layer, l) => reserve(countBytes(layer, l)));
  const outputBytes = (_: Layer, l: number) => rows * sampleBytes(net, l);
  return {
    x,
    z: reservePerLayer(outputBytes),
    a: reservePerLayer(outputBytes),
    hat: reservePerLayer((layer, l) => (layer.normed ? outputBytes(layer, l) : 0)),
    /** For each group: μ, σ², and the gradients of β and γ. */
    moments: reservePerLayer(({ normed, rowBytes }) => (normed ? groups * 4 * rowBytes : 0)),
    /** For each group, the gradient with respect to the weights of a user's kernel. */
    own: reservePerLayer(({ own, rowBytes }) => groups * (own?.rows ?? 0) * rowBytes),
    bytes,
  };
}

/** Images are processed in chunks, so that the widest layer's output stays below this size and in the cache. */
const maxChunkBytes = 2 ** 20;

/** Number of rows that pass through a network at once, at most `count`. */
export function rowsPerChunk(net: Net, count: number): number {
  if (net.layers.every(({ window }) => window === undefined)) return count;
  const widest = maxBy(net.layers.map((_, l) => sampleBytes(net, l)));
  return Math.min(count, Math.max(1, Math.floor(maxChunkBytes / widest)));
}

/** Rows per group. With batch normalization a group is normalized together; without it a group is one tile. */
const groupRows = { normed: 32, plain: 4 } as const;

const groupSize = ({ layers }: Net): number =>
  layers.some(({ normed }) => normed) ? groupRows.normed : groupRows.plain;

/** Number of groups of a batch. No group has more than one and a half times the usual number of rows. */
export const countRowGroups = (net: Net, rows: number): number =>
  Math.max(1, Math.round(rows / groupSize(net)));

/** Maximum rows per chunk, for batches of up to `maxRows` rows. A chunk is a run of whole groups, computed at once. */
export function maxChunkRows(net: Net, maxRows: number): number {
  return Math.min(maxRows, Math.max(1.5 * groupSize(net), rowsPerChunk(net, maxRows)));
}

/** Rows [first, first + count) of the memory at `at`, in groups that are normalized separately. */
export type BatchPart = {
  readonly at: number;
  readonly activations: ActivationLayout;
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
export function activationAddress(
  net: Net,
  part: BatchPart,
  kind: 'z' | 'a' | 'hat',
  l: number,
): number {
  const { at, activations, first } = part;
  return at + (l < 0 ? activations.x : activations[kind][l]!) + first * sampleBytes(net, l);
}

export const groupMomentsAddress = (
  { at, activations }: BatchPart,
  { rowBytes }: Layer,
  l: number,
  group: number,
) => at + activations.moments[l]! + group * 4 * rowBytes;

/** Divides the part into chunks of whole groups. Each chunk passes through the network at once. */
export function splitIntoChunks(net: Net, part: BatchPart): readonly BatchPart[] {
  const { groups, count } = part;
  const maxRows = rowsPerChunk(net, count);
  if (groups === undefined || maxRows === count) return [part];
  const chunks: BatchPart[] = [];
  for (let from = 0, to = 1; from + 1 < groups.length; from = to++) {
    while (to + 1 < groups.length && groups[to + 1]! - groups[from]! <= maxRows) to++;
    const range = { first: groups[from]!, count: groups[to]! - groups[from]! };
    chunks.push({
      ...part,
      ...range,
      groups: groups.slice(from, to + 1),
      group: part.group + from,
    });
  }
  return chunks;
}

/** Calls `visit` for each group of a part, with its index, its first row and its row count. */
export function forEachRowGroup(
  { groups, group, first, count }: BatchPart,
  visit: (group: number, from: number, rows: number) => void,
): void {
  if (groups === undefined) return visit(-1, 0, count);
  for (let i = 0; i + 1 < groups.length; i++) {
    visit(group + i, groups[i]! - first, groups[i + 1]! - groups[i]!);
  }
}
