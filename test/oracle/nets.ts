// A network in float64, straight from its formulas: for gradients by finite differences.
import type { Activation } from '../../src/models/nets/network.ts';

export type Matrix = readonly (readonly number[])[];

/**
 * Parameters of a layer: W by rows, b or β, and of a normalized one γ; factors of dropout for each unit of each
 * row.
 */
export type OracleLayer = {
  readonly weights: number[][];
  readonly bias: number[];
  readonly gain?: number[];
  readonly activation: Activation;
  readonly mask?: Matrix;
};

export const activations: Readonly<Record<Activation, (x: number) => number>> = {
  none: (x) => x,
  relu: (x) => Math.max(0, x),
  tanh: Math.tanh,
  sigmoid: (x) => 1 / (1 + Math.exp(-x)),
  gelu: (x) => 0.5 * x * (1 + Math.tanh(Math.sqrt(2 / Math.PI) * (x + 0.044715 * x ** 3))),
};

/** γ (z − μ) / σ + β by column, over the rows of each group. */
function normalized(z: Matrix, groups: readonly number[], { gain = [], bias }: OracleLayer) {
  const out = z.map((row) => [...row]);
  for (let g = 0; g + 1 < groups.length; g++) {
    const rows = z.slice(groups[g], groups[g + 1]);
    bias.forEach((shift, k) => {
      const mean = rows.reduce((sum, row) => sum + row[k]!, 0) / rows.length;
      const variance = rows.reduce((sum, row) => sum + (row[k]! - mean) ** 2, 0) / rows.length;
      rows.forEach((row, i) => {
        const value = (row[k]! - mean) / Math.sqrt(variance + 1e-5);
        out[groups[g]! + i]![k] = gain[k]! * value + shift;
      });
    });
  }
  return out;
}

/** Outputs of the last layer. */
export function computeOutputs(
  x: Matrix,
  layers: readonly OracleLayer[],
  groups: readonly number[],
) {
  let a: Matrix = x;
  for (const layer of layers) {
    const { weights, bias, gain, activation, mask } = layer;
    const sums = a.map((row) =>
      bias.map((b, k) => row.reduce((sum, v, j) => sum + v * weights[j]![k]!, gain ? 0 : b)),
    );
    const z = gain ? normalized(sums, groups, layer) : sums;
    a = z.map((row, i) => row.map((v, k) => activations[activation](v) * (mask?.[i]![k] ?? 1)));
  }
  return a;
}

export function softmaxLoss(z: readonly number[], label: number): number {
  const maxScore = Math.max(...z);
  return Math.log(z.reduce((sum, v) => sum + Math.exp(v - maxScore), 0)) + maxScore - z[label]!;
}

/** Loss of one output, for class 1 or 0. */
export const logisticLoss = (z: number, label: number): number =>
  Math.log(1 + Math.exp(label === 1 ? -z : z));

export const squaredLoss = (error: number): number => error ** 2 / 2;

export const huberLoss = (error: number): number =>
  Math.abs(error) <= 1 ? error ** 2 / 2 : Math.abs(error) - 0.5;

/** ∂f/∂x by central differences. */
export function differentiate(f: (x: number) => number, x: number, step = 1e-5): number {
  return (f(x + step) - f(x - step)) / (2 * step);
}
