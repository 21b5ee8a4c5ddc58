// Passes rows through a network and back: for each layer first its sums (kinds.ts), then the steps that all layers
// share.
//
//   z ← sums     normalized over the rows of a group     + a of another layer     a ← φ(z + b), with dropout
//
// In the backward pass, z is overwritten with the gradients with respect to z.
import type { Arena } from '../../engine/memory/arena.ts';
import { gemmWorkBytes } from '../core/work-sizes.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { kinds, type UserKernels, type Work } from './kinds.ts';
import { activations, sampleBytes, type Net } from './network.ts';
import { eachGroup, momentsAt, placeIn, type Part } from './rooms.ts';
import type { Weights } from './weights.ts';
import { windowRecord, windowWorkBytes } from './windows.ts';

/** Sparse rows, whose zeros the first layer skips, in the form that kernels take. */
export type SparseRows = {
  readonly storage: number;
  readonly directory: number;
  readonly columns: number;
  readonly scale: number;
  readonly scales: number;
};

/** Private memory of a thread for a pass through the network, in addition to its rows. */
export type Tools = {
  readonly kernels: Kernels;
  readonly userKernels: UserKernels;
  /** Scratch for matrix products. */
  readonly work: number;
  /** Memory for an unpacked sparse row. */
  readonly row: number;
  /** The window of each layer, as kernels read it. */
  readonly windows: readonly number[];
  /** Addresses of the gradients with respect to each layer's output. */
  readonly gradients: readonly number[];
};

/** Allocators: `room` returns zeroed memory, `numbers` a copy of the given values. */
export type Taking = {
  room(bytes: number): number;
  numbers(values: Int32Array): number;
};

/** Takes memory from the arena. */
export function takingFrom({ allocate, i32, u8 }: Arena): Taking {
  return {
    room(bytes) {
      const at = allocate(bytes + 64);
      u8.fill(0, at, at + bytes + 64);
      return at;
    },
    numbers(values) {
      const at = allocate(values.byteLength);
      i32.set(values, at / 4);
      return at;
    },
  };
}

/** True if only the next layer takes this layer's output. */
const isPassedOn = ({ layers }: Net, l: number): boolean =>
  layers.every(({ from, plus }, other) => plus !== l && (from === l) === (other === l + 1));

/** Tools for a pass with at most `rows` rows. */
export function openTools(net: Net, rows: number, { room, numbers }: Taking) {
  const { layers } = net;
  const bytes = layers.map((_, l) => rows * sampleBytes(net, l));
  // Layers that feed only the next layer share one gradient buffer: each gradient is consumed before the next is made.
  const common = room(Math.max(0, ...bytes.filter((_, l) => isPassedOn(net, l))));
  const works = layers.map(({ kind, window, units }) =>
    kind === 'conv' ? windowWorkBytes(window!, units) : gemmWorkBytes,
  );
  return {
    work: room(Math.max(...works)),
    windows: layers.map(({ window, units }) => (window ? numbers(windowRecord(window, units)) : 0)),
    gradients: bytes.map((own, l) => {
      if (l === layers.length - 1) return 0;
      return isPassedOn(net, l) ? common : room(own);
    }),
  };
}

/** Arguments for the computations of layer `l` on a part of the rows. */
export function workOn(tools: Tools, net: Net, weights: Weights, part: Part, l: number): Work {
  const layer = net.layers[l]!;
  const { kernels, userKernels, work, windows } = tools;
  return {
    kernels,
    userKernels,
    work,
    layer,
    part,
    window: windows[l]!,
    count: part.count,
    weights: weights.at[l]!,
    sums: part.at + part.rooms.own[l]!,
    x: placeIn(net, part, 'a', layer.from),
    xBytes: sampleBytes(net, layer.from),
    z: placeIn(net, part, 'z', l),
    panels: weights.panels[l]!,
    back: weights.back[l]!,
  };
}

/** Passes the part through all layers; returns the address of the output. */
export function forward(
  tools: Tools,
  net: Net,
  weights: Weights,
  part: Part,
  { rows }: { readonly rows?: SparseRows } = {},
): number {
  const { kernels } = tools;
  let a = 0;
  net.layers.forEach((layer, l) => {
    const { inputs, rowBytes, normed, activation, pixels, plus } = layer;
    const own = workOn(tools, net, weights, part, l);
    const { z, count } = own;
    const parameters = weights.at[l]! + inputs * rowBytes;
    if (l === 0 && rows !== undefined) {
      const { storage, directory, columns, scale, scales } = rows;
      const read = [storage, count, directory, columns, scale, scales] as const;
      kernels.net_sparse(...read, weights.at[l]!, rowBytes, z, tools.row);
    } else kinds[layer.kind].sums(own);
    if (normed) {
      const hat = placeIn(net, part, 'hat', l);
      eachGroup(part, (group, start, size) => {
        const known = group < 0 ? 1 : 0;
        const moments = known ? parameters + 2 * rowBytes : momentsAt(part, layer, l, group);
        const at = start * pixels * rowBytes;
        const how = [known, size * pixels, rowBytes, parameters, moments] as const;
        kernels.net_normalize(...how, z + at, hat + at);
      });
    }
    const all = count * pixels;
    if (plus !== undefined) {
      kernels.f32_add((all * rowBytes) / 4, placeIn(net, part, 'a', plus), z);
    }
    // Dropout is for training only: a part without groups is being evaluated.
    const keep = part.groups === undefined ? 1 : layer.keep;
    a = l === net.layers.length - 1 ? z : placeIn(net, part, 'a', l);
    const bias = normed || inputs === 0 ? 0 : parameters;
    const how = [keep, part.seed + l, part.first * pixels] as const;
    kernels.net_activate(activations[activation], all, rowBytes, bias, ...how, z, a);
  });
  return a;
}

/** Backward pass: overwrites each layer's z with its gradient. `lossOf` has already done so for the last layer. */
export function backward(tools: Tools, net: Net, weights: Weights, part: Part): void {
  const { kernels, gradients } = tools;
  const given = new Set<number>();
  for (let l = net.layers.length - 1; l >= 0; l--) {
    const layer = net.layers[l]!;
    const { inputs, rowBytes, keep, activation, pixels, plus, from } = layer;
    const own = workOn(tools, net, weights, part, l);
    const { z } = own;
    const all = own.count * pixels;
    if (l < net.layers.length - 1) {
      const how = [keep, part.seed + l, part.first * pixels, gradients[l]!] as const;
      kernels.net_activate_back(activations[activation], all, rowBytes, ...how, z);
    }
    if (plus !== undefined) {
      if (!given.has(plus)) kernels.bytes_zero(all * rowBytes, gradients[plus]!);
      kernels.f32_add((all * rowBytes) / 4, z, gradients[plus]!);
      given.add(plus);
    }
    if (layer.normed) {
      const parameters = weights.at[l]! + inputs * rowBytes;
      const hat = placeIn(net, part, 'hat', l);
      eachGroup(part, (group, start, size) => {
        const moments = momentsAt(part, layer, l, group);
        const at = start * pixels * rowBytes;
        const places = [parameters, moments, hat + at, z + at, moments + 2 * rowBytes] as const;
        kernels.net_normalize_back(size * pixels, rowBytes, ...places);
      });
    }
    if (from < 0) continue;
    kinds[layer.kind].back(own, gradients[from]!, given.has(from));
    given.add(from);
  }
}
