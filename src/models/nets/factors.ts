// Wide layers on several hosts. The gradient of a layer's weights is a product of its inputs and its output
// gradients,
//
//   G = aᵀ D        a: rows of the batch × inputs        D: rows × units
//
// and for a batch of few rows these factors have fewer numbers than G (sufficient factors: Xie et al. 2015). Then
// hosts exchange the factors instead of gradients, in a table with slots for each host. Every host has the whole
// layer: it computes the gradients of all hosts from their factors, and keeps an optimizer state for each host. The
// weights are therefore the same as if gradients were exchanged, and bit-identical in lock-step runs.
//
//   slot of a step     head │ a │ D │ moments │ tail       parts padded to 1 KiB; `ring` slots for each host
//
// exchange.ts writes and reads the slots. `moments` has the moments of normalized layers for each group of rows.
// Every thread that writes a part writes the number of the step to head and tail: a step is read only when all these
// numbers are there. Tables add changes to the words of a slot as integers, since f32 additions would round.
import { panelBytes } from '../core/work-sizes.ts';
import type { Setup, TableSpec } from '../../engine/program/program.ts';
import { sampleBytes, tableRows, type Net } from './network.ts';
import { countOptimizerSlots, type OptimizerOptions } from './optimizer.ts';
import type { Allocator } from './pass.ts';
import { countRowGroups } from './activations.ts';

export type FactorExchange = {
  /** Layers whose gradients are exchanged as factors. */
  readonly layers: readonly number[];
  /** Maximum number of rows in one host's batch. */
  readonly most: number;
  /** Number of slots for each host: the most steps that a host may be ahead of a reader, plus one. */
  readonly ring: number;
  /** True if steps of other hosts may arrive later than the host's own. */
  readonly allowsLateSteps: boolean;
};

export const slotRowBytes = 1024;
/** Index of the word in the head that holds the row count. The words before it hold each thread's step number. */
export const countWord = 128;

const padToRow = (bytes: number) => Math.ceil(bytes / slotRowBytes) * slotRowBytes;

/** Byte offsets of the parts inside a slot. */
export function computeSlotLayout(net: Net, l: number, maxRows: number) {
  const layer = net.layers[l]!;
  const a = slotRowBytes;
  const D = a + padToRow(maxRows * sampleBytes(net, layer.from));
  const moments = D + padToRow(maxRows * layer.rowBytes);
  const tail = moments + padToRow(momentsBytes(net, l, maxRows));
  return { a, D, moments, tail, bytes: tail + slotRowBytes };
}

/** Bytes of the moments for a batch of `rows`, with one group to spare. */
function momentsBytes(net: Net, l: number, rows: number): number {
  const { normed, rowBytes: layerRowBytes } = net.layers[l]!;
  return normed ? (countRowGroups(net, rows) + 1) * 4 * layerRowBytes : 0;
}

/** Bytes that a host sends for a layer in a step, as weights and as factors of `rows` rows. */
function computeTraffic(net: Net, l: number, { hosts, rows }: { hosts: number; rows: number }) {
  const layer = net.layers[l]!;
  const others = hosts - 1;
  return {
    weights: (2 * others * tableRows(layer) * layer.rowBytes) / hosts,
    factors:
      others *
      (rows * (sampleBytes(net, layer.from) + layer.rowBytes) +
        momentsBytes(net, l, rows) +
        2 * slotRowBytes),
  };
}

type Sizes = { readonly hosts: number; readonly most: number; readonly staleness: number };

/** Chooses the layers whose factors take fewer bytes than their weights; undefined if there are none. */
export function chooseFactors(
  net: Net,
  { hosts, most: maxRows, staleness }: Sizes,
): FactorExchange | undefined {
  const layers = net.layers.flatMap(({ kind, inputs }, l) => {
    if (kind !== 'dense' || inputs === 0 || (l === 0 && net.sparse)) return [];
    const { weights, factors } = computeTraffic(net, l, { hosts, rows: maxRows });
    return factors < weights ? [l] : [];
  });
  // A slot must not be overwritten before all readers have taken their step; they may be `staleness` clocks behind.
  const ring = Math.ceil((staleness + 2) / 2 + Math.ceil(staleness / 2));
  return layers.length === 0
    ? undefined
    : { layers, most: maxRows, ring, allowsLateSteps: staleness > 0 };
}

/** Bytes that a host sends in a step with `rows` rows, if gradients are exchanged as factors and if not. */
export function sumTraffic(net: Net, { layers }: FactorExchange, hosts: number, rows: number) {
  const perLayer = layers.map((l) => computeTraffic(net, l, { hosts, rows }));
  const sum = (kind: 'weights' | 'factors') =>
    perLayer.reduce((total, bytes) => total + bytes[kind], 0);
  return { weights: sum('weights'), factors: sum('factors') };
}

export const factorTableName = (l: number) => `factors${l + 1}`;

export function factorTables(
  net: Net,
  factors: FactorExchange | undefined,
  hosts: number,
): TableSpec[] {
  const { layers = [], most: maxRows = 0, ring = 0 } = factors ?? {};
  return layers.map((l) => {
    const rows = (hosts * ring * computeSlotLayout(net, l, maxRows).bytes) / slotRowBytes;
    return { name: factorTableName(l), rows, columns: slotRowBytes / 4, type: 'i32' };
  });
}

type FactorSetup = Pick<Setup<FactorOptions>, 'hosts' | 'options'>;
type FactorOptions = OptimizerOptions & { readonly net: Net; readonly factors?: FactorExchange };

/** Bytes of one host's optimizer state for these layers, or for the layers before `before`. */
export function optimizerStateBytes(options: FactorOptions, before = Infinity): number {
  const { net, factors } = options;
  const layers = (factors?.layers ?? []).filter((l) => l < before).map((l) => net.layers[l]!);
  const bytes = layers.reduce((sum, layer) => sum + tableRows(layer) * layer.rowBytes, 0);
  return bytes * countOptimizerSlots(options);
}

/** Bytes of the optimizer states of all hosts. */
export const peerStateBytes = ({ hosts, options }: FactorSetup): number =>
  hosts.length * optimizerStateBytes(options);

/** Private memory of a thread for received factors: the next step to take from each host, panels of D, and changes. */
export function allocateReceiveState(
  { hosts, options }: FactorSetup,
  rows: number,
  { allocate }: Allocator,
) {
  const { net, factors } = options;
  const wide = (factors?.layers ?? []).map((l) => net.layers[l]!);
  const panels = Math.max(0, ...wide.map(({ units }) => panelBytes(factors!.most, units)));
  const changes = Math.max(0, ...wide.map((layer) => rows * layer.rowBytes));
  const allocatePerHost = (bytes: number) => hosts.map(() => (bytes === 0 ? 0 : allocate(bytes)));
  return {
    next: new Int32Array(hosts.length),
    panels: allocatePerHost(panels),
    changes: allocatePerHost(changes),
  };
}
