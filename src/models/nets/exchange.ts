// Sends this host's gradient factors of wide layers, and applies the factors that arrive: see factors.ts.
import { splitRange } from '../../base/ranges.ts';
import { memberWeightRows } from './worker-group.ts';
import {
  countWord,
  computeSlotLayout,
  slotRowBytes,
  optimizerStateBytes,
  factorTableName,
  type FactorExchange,
} from './factors.ts';
import { sampleBytes } from './network.ts';
import { sumNormGradients, addRunningMoments } from './batch-norm.ts';
import { createOptimizerStep, type RowSelection } from './optimizer.ts';
import {
  countRowGroups,
  groupMomentsAddress,
  activationAddress,
  type BatchPart,
} from './activations.ts';
import {
  getStepSchedule,
  notFiniteError,
  rowsPerUpdate,
  layerTableName,
  type WorkerContext,
} from './state.ts';

/** The partitions of a host. Each of their threads writes a part of the host's factors. */
function findHostMembers({ hosts, workers, partitions }: WorkerContext['ctx'], host: number) {
  const { first, last } = hosts[host]!;
  const from = splitRange(partitions, workers, first).first;
  return { first: from, count: splitRange(partitions, workers, last - 1).last - from };
}

const findHost = ({ ctx, partition }: WorkerContext): number =>
  ctx.hosts.findIndex((_, host) => {
    const { first, count } = findHostMembers(ctx, host);
    return partition < first + count;
  });

/** Byte offset, in a table of factors, of the slot for a host's step. */
function slotOffset(
  { most, ring }: FactorExchange,
  bytes: number,
  host: number,
  step: number,
): number {
  return most === 0 ? 0 : (host * ring + (step % ring)) * bytes;
}

/** Publishes the member's part of a step's factors to all hosts. Steps are numbered from 0. */
export function publishFactors(
  worker: WorkerContext,
  step: number,
  part: BatchPart,
  rows: number,
): void {
  const { ctx, workerGroup } = worker;
  const { net, factors } = ctx.options;
  for (const l of factors?.layers ?? []) {
    const layer = net.layers[l]!;
    const table = ctx.table(factorTableName(l));
    const slot = computeSlotLayout(net, l, factors!.most);
    const start = slotOffset(factors!, slot.bytes, findHost(worker), step);
    const write = (at: number, bytes: number, from: number) => {
      if (bytes === 0) return;
      const first = Math.floor(at / slotRowBytes);
      const to = table.incRange(first, Math.ceil((at + bytes) / slotRowBytes) - first);
      ctx.kernels.words_change(bytes / 4, from, table.at + at, to + (at % slotRowBytes));
    };
    const xBytes = sampleBytes(net, layer.from);
    const x = activationAddress(net, part, 'a', layer.from);
    write(start + slot.a + part.first * xBytes, part.count * xBytes, x);
    const D = activationAddress(net, part, 'z', l);
    write(start + slot.D + part.first * layer.rowBytes, part.count * layer.rowBytes, D);
    if (layer.normed) {
      const bytes = 4 * layer.rowBytes;
      const groups = part.groups!.length - 1;
      const moments = groupMomentsAddress(part, layer, l, part.group);
      write(start + slot.moments + part.group * bytes, groups * bytes, moments);
    }
    const mark = (row: number, word: number, value: number) =>
      table.incSpan(row, word, [value - table.get(row)[word]!]);
    const head = start / slotRowBytes;
    if (workerGroup.member === 0) mark(head, countWord, rows);
    mark(head, workerGroup.member, step + 1);
    mark(head + slot.tail / slotRowBytes, workerGroup.member, step + 1);
  }
}

/** True if all parts of a host's factors for a step have arrived. */
function hasArrived(ctx: WorkerContext['ctx'], host: number, step: number): boolean {
  const { net, factors } = ctx.options;
  const { count } = findHostMembers(ctx, host);
  return factors!.layers.every((l) => {
    const table = ctx.table(factorTableName(l));
    const slot = computeSlotLayout(net, l, factors!.most);
    const head = slotOffset(factors!, slot.bytes, host, step) / slotRowBytes;
    return [head, head + slot.tail / slotRowBytes].every((row) =>
      table
        .get(row)
        .subarray(0, count)
        .every((number) => number === step + 1),
    );
  });
}

type HostStep = { readonly host: number; readonly step: number };

/** The factors of a layer that other hosts have sent, each with its optimizer state. Packs them for the product. */
function readPeers({ ctx }: WorkerContext, l: number, arrived: readonly HostStep[]) {
  const { kernels, options, state, arena } = ctx;
  const { net, factors, turns: dutyCycle } = options;
  const layer = net.layers[l]!;
  const { units, rowBytes: layerRowBytes } = layer;
  const factorsAt = ctx.table(factorTableName(l)).at;
  const slot = computeSlotLayout(net, l, factors!.most);
  return arrived.map(({ host, step }) => {
    const at = factorsAt + slotOffset(factors!, slot.bytes, host, step);
    const count = arena.i32[at / 4 + countWord]!;
    const [panels, changes] = [state.received.panels[host]!, state.received.changes[host]!];
    if (count > 0) kernels.gemm_pack(0, count, units, layerRowBytes, at + slot.D, panels);
    const stateOffset = host * optimizerStateBytes(options) + optimizerStateBytes(options, l);
    return {
      a: at + slot.a,
      D: at + slot.D,
      count,
      panels,
      changes,
      groups: {
        moments: at + slot.moments,
        groups: countRowGroups(net, count),
        values: count * layer.pixels,
        rowBytes: layerRowBytes,
      },
      state: ctx.buffer('peers') + stateOffset,
      stepped: createOptimizerStep(kernels, options, {
        t: step,
        ...getStepSchedule(ctx),
        dutyCycle,
      }),
    };
  });
}

/** Applies several hosts' steps to the member's rows of a layer. All updates are computed from the same weights. */
function stepLayer(worker: WorkerContext, l: number, arrived: readonly HostStep[]): void {
  const { ctx, workerGroup } = worker;
  const { kernels, options, state } = ctx;
  const { net, lambda, turns, learningRate } = options;
  const layer = net.layers[l]!;
  const { inputs, units, rowBytes: layerRowBytes } = layer;
  const xBytes = sampleBytes(net, layer.from);
  const weights = ctx.table(layerTableName(l)).at;
  const peers = readPeers(worker, l, arrived);
  const present = peers.filter(({ count }) => count > 0);
  const applyUpdate = (rows: RowSelection, gradient: (peer: (typeof peers)[number]) => void) => {
    for (const peer of present) {
      gradient(peer);
      const args = {
        ...rows,
        rowBytes: layerRowBytes,
        weights,
        state: peer.state,
        changes: peer.changes,
      };
      const decay = rows.first < inputs ? lambda / turns.active : 0;
      if (peer.stepped({ ...args, decay, inPlace: false }) >= 0) throw notFiniteError(ctx, l);
      ctx.poll();
    }
    const at = weights + rows.first * layerRowBytes;
    for (const { changes } of present)
      kernels.f32_add((rows.count * layerRowBytes) / 4, changes, at);
  };
  const { first, last } = memberWeightRows(workerGroup, inputs);
  const rowsPerStep = rowsPerUpdate(layer);
  for (let row = first; row < last; row += rowsPerStep) {
    const count = Math.min(rowsPerStep, last - row);
    applyUpdate({ first: row, count, list: 0 }, ({ a, count: rows, panels, changes }) => {
      const product = [
        count,
        units,
        rows,
        xBytes,
        a + 4 * row,
        panels,
        layerRowBytes,
        changes,
      ] as const;
      kernels.gemm(1, 0, ...product, state.tools.work);
    });
  }
  if (workerGroup.member < workerGroup.members - 1) return;
  if (!layer.normed) {
    applyUpdate({ first: inputs, count: 1, list: 0 }, ({ D, count, changes }) => {
      kernels.net_sums(count, layerRowBytes, D, changes);
    });
    return;
  }
  applyUpdate({ first: inputs, count: 2, list: 0 }, ({ groups, changes }) => {
    sumNormGradients(kernels, groups, changes);
  });
  const running = weights + (inputs + 2) * layerRowBytes;
  for (const { groups, changes } of present) {
    kernels.bytes_zero(2 * layerRowBytes, changes);
    addRunningMoments(kernels, groups, { running, crews: turns.active, to: changes, learningRate });
  }
  for (const { changes } of present) kernels.f32_add(layerRowBytes / 2, changes, running);
}

/** Applies all steps that have arrived, each host's steps in order. */
export function applyArrivedFactors(worker: WorkerContext): void {
  const { ctx } = worker;
  const { factors } = ctx.options;
  const { next } = ctx.state.received;
  if (factors === undefined) return;
  for (;;) {
    const arrived = ctx.hosts.flatMap((_, host): HostStep[] => {
      const step = next[host]!;
      return hasArrived(ctx, host, step) ? [{ host, step }] : [];
    });
    if (arrived.length === 0) return;
    for (const l of factors.layers) stepLayer(worker, l, arrived);
    for (const { host } of arrived) next[host]! += 1;
  }
}
