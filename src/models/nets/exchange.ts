// Sends this host's gradient factors of wide layers, and applies the factors that arrive: see factors.ts.
import { rangeOf } from '../../base/ranges.ts';
import { weightsOf } from './crew.ts';
import {
  countWord,
  placeOf,
  rowBytes,
  speedBytes,
  tableOfFactors,
  type Factors,
} from './factors.ts';
import { sampleBytes } from './network.ts';
import { addGains, addRunning } from './normed.ts';
import { openStep, type Rows } from './optimizer.ts';
import { groupsOf, momentsAt, placeIn, type Part } from './rooms.ts';
import { allSteps, notFinite, steppedRows, tableOf, type Working } from './state.ts';

/** The partitions of a host. Each of their threads writes a part of the host's factors. */
function membersOf({ hosts, workers, partitions }: Working['ctx'], host: number) {
  const { first, last } = hosts[host]!;
  const from = rangeOf(partitions, workers, first).first;
  return { first: from, count: rangeOf(partitions, workers, last - 1).last - from };
}

const hostOf = ({ ctx, partition }: Working): number =>
  ctx.hosts.findIndex((_, host) => {
    const { first, count } = membersOf(ctx, host);
    return partition < first + count;
  });

/** Byte offset, in a table of factors, of the slot for a host's step. */
function placeAt({ most, ring }: Factors, bytes: number, host: number, step: number): number {
  return most === 0 ? 0 : (host * ring + (step % ring)) * bytes;
}

/** Publishes the member's part of a step's factors to all hosts. Steps are numbered from 0. */
export function give(working: Working, step: number, part: Part, rows: number): void {
  const { ctx, crew } = working;
  const { net, factors } = ctx.options;
  for (const l of factors?.layers ?? []) {
    const layer = net.layers[l]!;
    const table = ctx.table(tableOfFactors(l));
    const place = placeOf(net, l, factors!.most);
    const start = placeAt(factors!, place.bytes, hostOf(working), step);
    const write = (at: number, bytes: number, from: number) => {
      if (bytes === 0) return;
      const first = Math.floor(at / rowBytes);
      const to = table.incRange(first, Math.ceil((at + bytes) / rowBytes) - first);
      ctx.kernels.words_change(bytes / 4, from, table.at + at, to + (at % rowBytes));
    };
    const xBytes = sampleBytes(net, layer.from);
    const x = placeIn(net, part, 'a', layer.from);
    write(start + place.a + part.first * xBytes, part.count * xBytes, x);
    const D = placeIn(net, part, 'z', l);
    write(start + place.D + part.first * layer.rowBytes, part.count * layer.rowBytes, D);
    if (layer.normed) {
      const bytes = 4 * layer.rowBytes;
      const groups = part.groups!.length - 1;
      const moments = momentsAt(part, layer, l, part.group);
      write(start + place.moments + part.group * bytes, groups * bytes, moments);
    }
    const mark = (row: number, word: number, value: number) =>
      table.incSpan(row, word, [value - table.get(row)[word]!]);
    const head = start / rowBytes;
    if (crew.member === 0) mark(head, countWord, rows);
    mark(head, crew.member, step + 1);
    mark(head + place.tail / rowBytes, crew.member, step + 1);
  }
}

/** True if all parts of a host's factors for a step have arrived. */
function isWhole(ctx: Working['ctx'], host: number, step: number): boolean {
  const { net, factors } = ctx.options;
  const { count } = membersOf(ctx, host);
  return factors!.layers.every((l) => {
    const table = ctx.table(tableOfFactors(l));
    const place = placeOf(net, l, factors!.most);
    const head = placeAt(factors!, place.bytes, host, step) / rowBytes;
    return [head, head + place.tail / rowBytes].every((row) =>
      table
        .get(row)
        .subarray(0, count)
        .every((number) => number === step + 1),
    );
  });
}

type Given = { readonly host: number; readonly step: number };

/** Applies several hosts' steps to the member's rows of a layer. All updates are computed from the same weights. */
function stepLayer(working: Working, l: number, given: readonly Given[]): void {
  const { ctx, crew } = working;
  const { kernels, options, state, arena } = ctx;
  const { net, factors, lambda, turns, learningRate } = options;
  const layer = net.layers[l]!;
  const { inputs, units, rowBytes: own } = layer;
  const xBytes = sampleBytes(net, layer.from);
  const weights = ctx.table(tableOf(l)).at;
  const factorsAt = ctx.table(tableOfFactors(l)).at;
  const place = placeOf(net, l, factors!.most);
  const peers = given.map(({ host, step }) => {
    const at = factorsAt + placeAt(factors!, place.bytes, host, step);
    const count = arena.i32[at / 4 + countWord]!;
    const [panels, changes] = [state.taken.panels[host]!, state.taken.changes[host]!];
    if (count > 0) kernels.gemm_pack(0, count, units, own, at + place.D, panels);
    const speeds = host * speedBytes(options) + speedBytes(options, l);
    return {
      a: at + place.a,
      D: at + place.D,
      count,
      panels,
      changes,
      groups: {
        moments: at + place.moments,
        groups: groupsOf(net, count),
        values: count * layer.pixels,
        rowBytes: own,
      },
      state: ctx.buffer('peers') + speeds,
      stepped: openStep(kernels, options, { t: step, ...allSteps(ctx), turns }),
    };
  });
  const present = peers.filter(({ count }) => count > 0);
  const change = (rows: Rows, gradient: (peer: (typeof peers)[number]) => void) => {
    for (const peer of present) {
      gradient(peer);
      const ask = { ...rows, rowBytes: own, weights, state: peer.state, changes: peer.changes };
      const decay = rows.first < inputs ? lambda / turns.active : 0;
      if (peer.stepped({ ...ask, decay, inPlace: false }) >= 0) throw notFinite(ctx, l);
      ctx.poll();
    }
    const at = weights + rows.first * own;
    for (const { changes } of present) kernels.f32_add((rows.count * own) / 4, changes, at);
  };
  const { first, last } = weightsOf(crew, inputs);
  const most = steppedRows(layer);
  for (let row = first; row < last; row += most) {
    const count = Math.min(most, last - row);
    change({ first: row, count, list: 0 }, ({ a, count: rows, panels, changes }) => {
      const product = [count, units, rows, xBytes, a + 4 * row, panels, own, changes] as const;
      kernels.gemm(1, 0, ...product, state.tools.work);
    });
  }
  if (crew.member < crew.members - 1) return;
  if (!layer.normed) {
    change({ first: inputs, count: 1, list: 0 }, ({ D, count, changes }) => {
      kernels.net_sums(count, own, D, changes);
    });
    return;
  }
  change({ first: inputs, count: 2, list: 0 }, ({ groups, changes }) => {
    addGains(kernels, groups, changes);
  });
  const running = weights + (inputs + 2) * own;
  for (const { groups, changes } of present) {
    kernels.bytes_zero(2 * own, changes);
    addRunning(kernels, groups, { running, crews: turns.active, to: changes, learningRate });
  }
  for (const { changes } of present) kernels.f32_add(own / 2, changes, running);
}

/** Applies all steps that have arrived, each host's steps in order. */
export function take(working: Working): void {
  const { ctx } = working;
  const { factors } = ctx.options;
  const { next } = ctx.state.taken;
  if (factors === undefined) return;
  for (;;) {
    const given = ctx.hosts.flatMap((_, host): Given[] => {
      const step = next[host]!;
      return isWhole(ctx, host, step) ? [{ host, step }] : [];
    });
    if (given.length === 0) return;
    for (const l of factors.layers) stepLayer(working, l, given);
    for (const { host } of given) next[host]! += 1;
  }
}
