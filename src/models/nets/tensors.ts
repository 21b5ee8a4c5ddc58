// Converts the weights of a network between tables and saved models.
//
//   z = γ (W x − μ) / σ + β      is saved as W' x + b'       W' = W γ / σ      b' = β − μ γ / σ
//
// The moments of W' x are saved too, so a warm start can rebuild a normalized layer with the same outputs.
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import type { InitialRows } from '../store/initial-rows.ts';
import type { Tensor, TrainedModel } from '../core/model.ts';
import { tableRows, type Net } from './network.ts';
import { layerTableName } from './state.ts';
import { netFromFacts, listTensorNumbers, type NetFacts } from './stored.ts';
import { packRows, panelSizes, type Weights } from './weights.ts';
import { EPSILON } from '../../engine/memory/bindings/nets/normalize.ts';

/** Converts the trained tables to the model's tensors. */
export function exportWeights(
  { arena, kernels }: JobHost,
  net: Net,
  addresses: readonly number[],
): readonly Tensor[] {
  const { f32 } = arena;
  return listTensorNumbers(net).flatMap((number, l): Tensor[] => {
    if (number === undefined) return [];
    const { inputs, units, rowBytes, normed, own: custom } = net.layers[l]!;
    const from = addresses[l]!;
    if (custom !== undefined) {
      const at = arena.allocate(custom.rows * units * 4 + 16);
      kernels.rows_repack(custom.rows, units * 4, rowBytes, units * 4, from, at);
      return [{ name: `weights${number}`, shape: [custom.rows, units], at }];
    }
    const at = arena.allocate((inputs + 3) * units * 4 + 16);
    kernels.rows_repack(inputs + 1, units * 4, rowBytes, units * 4, from, at);
    const bias = at + inputs * units * 4;
    const tensors: Tensor[] = [
      { name: `weights${number}`, shape: [inputs, units], at },
      { name: `bias${number}`, shape: [units], at: bias },
    ];
    if (!normed) return tensors;
    const parameter = (row: number, k: number) => f32[(from + (inputs + row) * rowBytes) / 4 + k]!;
    const moments = bias + units * 4;
    for (let k = 0; k < units; k++) {
      const [mean, variance] = [parameter(2, k), parameter(3, k)];
      const factor = parameter(1, k) / Math.sqrt(variance + EPSILON);
      for (let j = 0; j < inputs; j++) f32[at / 4 + j * units + k]! *= factor;
      f32[bias / 4 + k] = parameter(0, k) - mean * factor;
      f32[moments / 4 + k] = mean * factor;
      f32[moments / 4 + units + k] = variance * factor ** 2;
    }
    return [...tensors, { name: `moments${number}`, shape: [2, units], at: moments }];
  });
}

/** The weights of a saved network in the form that a program reads. */
export function loadWeights({ arena, kernels }: JobHost, trained: TrainedModel<NetFacts>): Weights {
  const net = netFromFacts(trained.facts);
  const layers = listTensorNumbers(net).map((number, l) => {
    if (number === undefined) return { at: 0, panels: 0 };
    const layer = net.layers[l]!;
    const { inputs, units, rowBytes, own } = layer;
    const bytes = tableRows(layer) * rowBytes;
    const at = arena.allocate(bytes);
    arena.wipe(at, bytes);
    const copyRows = (name: string, rows: number, to: number) =>
      kernels.rows_repack(rows, units * 4, units * 4, rowBytes, tensorAddress(trained, name), to);
    copyRows(`weights${number}`, own?.rows ?? inputs, at);
    if (own !== undefined) return { at, panels: 0 };
    copyRows(`bias${number}`, 1, at + inputs * rowBytes);
    const panels = l === 0 && net.sparse ? 0 : arena.allocate(panelSizes(layer)[0]);
    if (panels > 0)
      packRows(kernels, layer, { at, panels, transposedPanels: 0 }, { first: 0, last: inputs });
    return { at, panels };
  });
  return {
    at: layers.map(({ at }) => at),
    panels: layers.map(({ panels }) => panels),
    back: layers.map(() => 0),
  };
}

/** The weights of a model as rows of the tables. @throws ERR_CONFIG if the model lacks needed batch normalization */
export function createWarmStartRows(
  { arena }: JobHost,
  from: TrainedModel<NetFacts>,
  net: Net,
): InitialRows {
  const { f32 } = arena;
  const rows = listTensorNumbers(net).flatMap((number, l) => {
    if (number === undefined) return [];
    const { inputs, units, normed, own } = net.layers[l]!;
    const find = (name: string, row: number) => {
      const at = tensorAddress(from, `${name}${number}`) / 4 + row * units;
      return f32.subarray(at, at + units);
    };
    if (normed && tensorAddress(from, `moments${number}`) === 0) {
      const rule = msg`warm start: this run has --batch-norm, but the model does not`;
      throw new SystemError('ERR_CONFIG', msg`${rule}\nuse --no-batch-norm`);
    }
    const initial = (row: number): ArrayLike<number> => {
      if (row < inputs || own !== undefined) return find('weights', row);
      const bias = find('bias', 0);
      if (!normed) return bias;
      const [mean, variance] = [find('moments', 0), find('moments', 1)];
      if (row === inputs) return bias.map((b, k) => b + mean[k]!);
      if (row === inputs + 1) return variance.map((v) => Math.sqrt(v + EPSILON));
      return row === inputs + 2 ? mean : variance;
    };
    return [[layerTableName(l), initial] as const];
  });
  return Object.fromEntries(rows);
}
