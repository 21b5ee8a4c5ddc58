// Sums the two matrices of the sandwich estimator (standard-errors.ts) over sampled rows, a block of rows at a time.
import { align } from '../../../engine/memory/address.ts';
import { gemm64WorkBytes } from '../../../engine/memory/bindings/linalg/gemm64.ts';
import { allocateArray, callKernel, f64, viewRecord } from '../../core/solver/buffers.ts';
import { toDisplayValue } from '../../explain/units.ts';
import type { RegressionLoss } from '../../metrics/losses.ts';
import type { LinearModel } from './linear-model.ts';
import {
  computeRegressionDerivatives,
  countPaddedColumns,
  type KernelHost,
  type SandwichMoments,
} from './standard-errors.ts';

/** A row of `cells` has `countPaddedColumns` values. `counts`: the number of rows that each stands for. */
export type SampledRows = Readonly<
  Record<'cells' | 'targets' | 'weights' | 'counts' | 'offsets', Float64Array>
> & { readonly columns: number; readonly offsetWidth: number; readonly areWeightsWhole: boolean };

/** Sums for one output: a number, or a class against all others. */
export type OutputSums = SandwichMoments & { predicted: number; rows: number };

type Model = LinearModel & { readonly loss: RegressionLoss | undefined };

const blockRows = 512;

function allocateBlock(host: KernelHost, model: Model, columns: number) {
  const [stride, scoreStride] = [countPaddedColumns(columns), align(model.outputs, 2)];
  const allocate = (length: number) => allocateArray(host, f64(length));
  const coefficients = allocate(stride * scoreStride).fill(0);
  for (let output = 0; output < model.outputs; output++) {
    for (let j = 0; j < columns; j++)
      coefficients[j * scoreStride + output] = model.getWeight(j, output);
    coefficients[columns * scoreStride + output] = model.getIntercept(output);
  }
  return {
    stride,
    scoreStride,
    coefficients,
    cells: allocate(blockRows * stride),
    scaled: allocate(blockRows * stride),
    scores: allocate(blockRows * scoreStride),
    hessians: allocate(blockRows),
    gradientSquares: allocate(blockRows),
    work: host.arena.allocate(gemm64WorkBytes(Math.max(stride, scoreStride))),
    // The rows of the sample that it holds.
    first: 0,
    rows: 0,
  };
}

type Block = ReturnType<typeof allocateBlock>;

/** Fills the block's scores. Those of classes become probabilities. */
function scoreBlock(
  host: KernelHost,
  block: Block,
  outputs: number,
  { offsets, offsetWidth: width }: SampledRows,
): void {
  const { rows, stride, scoreStride: n, cells, coefficients, scores, work } = block;
  const left = { add: false, m: rows, k: stride, across: 8 * stride, along: 8, A: cells };
  const right = { n, bBytes: 8 * n, B: coefficients, cBytes: 8 * n, C: scores, work };
  callKernel(host, 'f64_gemm', left, right);
  if (outputs === 1) return;
  for (let at = 0; at < rows * n; at += n) {
    for (let k = 0; k < width; k++)
      scores[at + outputs - width + k]! += offsets[(block.first + at / n) * width + k]!;
    let max = -Infinity;
    let sum = 0;
    for (let k = at; k < at + outputs; k++) max = Math.max(max, scores[k]!);
    for (let k = at; k < at + outputs; k++) sum += scores[k] = Math.exp(scores[k]! - max);
    for (let k = at; k < at + outputs; k++) scores[k]! /= sum;
  }
}

/** Fills the block's weighted derivatives for one output. Returns the sum of its predictions. */
function differentiate(block: Block, sample: SampledRows, model: Model, output: number): number {
  const { targets, weights, counts, offsets, areWeightsWhole } = sample;
  const isClass = model.outputs > 1;
  let predicted = 0;
  for (let i = 0, row = block.first; i < block.rows; i++, row++) {
    const score = block.scores[i * block.scoreStride + output]!;
    const { gradient, hessian } = isClass
      ? { gradient: score - Number(targets[row] === output), hessian: score * (1 - score) }
      : computeRegressionDerivatives(model.loss, targets[row]!, score + offsets[row]!);
    const weighted = weights[row]! * gradient;
    // Integer weights are frequencies, of rows with independent errors. Others are sampling weights.
    block.gradientSquares[i] = (weighted * weighted) / (areWeightsWhole ? counts[row]! : 1);
    block.hessians[i] = weights[row]! * hessian;
    predicted += counts[row]! * (isClass ? score : toDisplayValue(model.unit, score));
  }
  return predicted;
}

/** Adds Xᵀ diag(s) X to each matrix, where s is the block's vector of the same name. */
function addMoments(host: KernelHost, block: Block, moments: SandwichMoments): void {
  const { rows, stride: n, cells, scaled, work } = block;
  const bytes = 8 * n;
  const left = { add: true, m: n, k: rows, across: 8, along: bytes, A: cells };
  const [from, to] = [cells.byteOffset, scaled.byteOffset];
  for (const name of ['hessians', 'gradientSquares'] as const) {
    host.kernels.basis_scale(rows, n, block[name].byteOffset, bytes, from, bytes, to);
    const right = { n, bBytes: bytes, B: scaled, cBytes: bytes, C: moments[name], work };
    callKernel(host, 'f64_gemm', left, right);
  }
}

/** The sums of each output; two classes have those of the second only. They are allocated in the host's memory. */
export function sumSandwichMoments(
  host: KernelHost,
  model: Model,
  sample: SampledRows,
): readonly OutputSums[] {
  const { columns, targets, counts } = sample;
  const block = allocateBlock(host, model, columns);
  const allocateMatrix = () => allocateArray(host, f64(block.stride ** 2)).fill(0);
  const rows = targets.reduce((sum, _, row) => sum + counts[row]!, 0);
  const firstOutput = model.outputs === 2 ? 1 : 0;
  const outputSums = Array.from({ length: model.outputs - firstOutput }, () => {
    const [hessians, gradientSquares] = [allocateMatrix(), allocateMatrix()];
    return { columns, hessians, gradientSquares, predicted: 0, rows };
  });
  for (; block.first < targets.length; block.first += blockRows) {
    block.rows = Math.min(blockRows, targets.length - block.first);
    block.cells.set(viewRecord(sample.cells, block.first / blockRows, block.cells.length));
    scoreBlock(host, block, model.outputs, sample);
    outputSums.forEach((sums, k) => {
      sums.predicted += differentiate(block, sample, model, firstOutput + k);
      addMoments(host, block, sums);
    });
  }
  return outputSums;
}
