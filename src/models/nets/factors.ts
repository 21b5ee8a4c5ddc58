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
import { slotsOf, type OptimizerOptions } from './optimizer.ts';
import type { Taking } from './pass.ts';
import { groupsOf } from './rooms.ts';

export type Factors = {
  /** Layers whose gradients are exchanged as factors. */
  readonly layers: readonly number[];
  /** Maximum number of rows in one host's batch. */
  readonly most: number;
  /** Number of slots for each host: the most steps that a host may be ahead of a reader, plus one. */
  readonly ring: number;
  /** True if steps of other hosts may arrive later than the host's own. */
  readonly late: boolean;
};

export const rowBytes = 1024;
/** Index of the word in the head that holds the row count. The words before it hold each thread's step number. */
export const countWord = 128;

const up = (bytes: number) => Math.ceil(bytes / rowBytes) * rowBytes;

/** Byte offsets of the parts inside a slot. */
export function placeOf(net: Net, l: number, most: number) {
  const layer = net.layers[l]!;
  const a = rowBytes;
  const D = a + up(most * sampleBytes(net, layer.from));
  const moments = D + up(most * layer.rowBytes);
  const tail = moments + up(momentsBytes(net, l, most));
  return { a, D, moments, tail, bytes: tail + rowBytes };
}

/** Bytes of the moments for a batch of `rows`, with one group to spare. */
function momentsBytes(net: Net, l: number, rows: number): number {
  const { normed, rowBytes: own } = net.layers[l]!;
  return normed ? (groupsOf(net, rows) + 1) * 4 * own : 0;
}

/** Bytes that a host sends for a layer in a step, as weights and as factors of `rows` rows. */
function bytesOf(net: Net, l: number, { hosts, rows }: { hosts: number; rows: number }) {
  const layer = net.layers[l]!;
  const others = hosts - 1;
  return {
    weights: (2 * others * tableRows(layer) * layer.rowBytes) / hosts,
    factors:
      others *
      (rows * (sampleBytes(net, layer.from) + layer.rowBytes) +
        momentsBytes(net, l, rows) +
        2 * rowBytes),
  };
}

type Sizes = { readonly hosts: number; readonly most: number; readonly staleness: number };

/** Chooses the layers whose factors take fewer bytes than their weights; undefined if there are none. */
export function chooseFactors(net: Net, { hosts, most, staleness }: Sizes): Factors | undefined {
  const layers = net.layers.flatMap(({ kind, inputs }, l) => {
    if (kind !== 'dense' || inputs === 0 || (l === 0 && net.sparse)) return [];
    const { weights, factors } = bytesOf(net, l, { hosts, rows: most });
    return factors < weights ? [l] : [];
  });
  // A slot must not be overwritten before all readers have taken their step; they may be `staleness` clocks behind.
  const ring = Math.ceil((staleness + 2) / 2 + Math.ceil(staleness / 2));
  return layers.length === 0 ? undefined : { layers, most, ring, late: staleness > 0 };
}

/** Bytes that a host sends in a step with `rows` rows, if gradients are exchanged as factors and if not. */
export function savedBytes(net: Net, { layers }: Factors, hosts: number, rows: number) {
  const all = layers.map((l) => bytesOf(net, l, { hosts, rows }));
  const sum = (of: 'weights' | 'factors') => all.reduce((total, own) => total + own[of], 0);
  return { weights: sum('weights'), factors: sum('factors') };
}

export const tableOfFactors = (l: number) => `factors${l + 1}`;

export function factorTables(net: Net, factors: Factors | undefined, hosts: number): TableSpec[] {
  const { layers = [], most = 0, ring = 0 } = factors ?? {};
  return layers.map((l) => {
    const rows = (hosts * ring * placeOf(net, l, most).bytes) / rowBytes;
    return { name: tableOfFactors(l), rows, columns: rowBytes / 4, type: 'i32' };
  });
}

type Asked = Pick<Setup<FactorOptions>, 'hosts' | 'options'>;
type FactorOptions = OptimizerOptions & { readonly net: Net; readonly factors?: Factors };

/** Bytes of one host's optimizer state for these layers, or for the layers before `before`. */
export function speedBytes(options: FactorOptions, before = Infinity): number {
  const { net, factors } = options;
  const layers = (factors?.layers ?? []).filter((l) => l < before).map((l) => net.layers[l]!);
  const bytes = layers.reduce((sum, layer) => sum + tableRows(layer) * layer.rowBytes, 0);
  return bytes * slotsOf(options);
}

/** Bytes of the optimizer states of all hosts. */
export const peerBytes = ({ hosts, options }: Asked): number => hosts.length * speedBytes(options);

/** Private memory of a thread for received factors: the next step to take from each host, panels of D, and changes. */
export function openTaken({ hosts, options }: Asked, rows: number, { room }: Taking) {
  const { net, factors } = options;
  const wide = (factors?.layers ?? []).map((l) => net.layers[l]!);
  const panels = Math.max(0, ...wide.map(({ units }) => panelBytes(factors!.most, units)));
  const changes = Math.max(0, ...wide.map((layer) => rows * layer.rowBytes));
  const each = (bytes: number) => hosts.map(() => (bytes === 0 ? 0 : room(bytes)));
  return { next: new Int32Array(hosts.length), panels: each(panels), changes: each(changes) };
}
