// Exports a saved model to ONNX, trees to XGBoost's JSON, or a network to PyTorch.
import { dirname, resolve } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../../base/files/atomic-file.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { TrainedModel, ColumnFacts } from '../core/model.ts';
import { requireSingleTarget } from '../core/save/targets.ts';
import { toStreamedTensor, writeSafetensors } from '../store/safetensors.ts';
import { readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';
import { writeXgboost } from './xgboost/write.ts';

declare const PERPETUUM_VERSION: string;

/** The paths of the source and of the result. */
export type Conversion = { readonly from: string; readonly to: string; warn(text: string): void };

/** Looks up a model's tensors by name, as f32 or i32. A missing tensor is empty. */
function createTensorLookup(arena: Arena, { tensors }: TrainedModel) {
  const find = (name: string) => {
    const { shape = [0], at = 0 } = tensors.find((tensor) => tensor.name === name) ?? {};
    return { shape, from: at / 4, to: at / 4 + shape.reduce((all, size) => all * size, 1) };
  };
  const floats = (name: string) => {
    const { shape, from, to } = find(name);
    return { shape, values: arena.f32.subarray(from, to) };
  };
  const integers = (name: string) => {
    const { from, to } = find(name);
    return arena.i32.subarray(from, to);
  };
  return { floats, integers };
}

/** A tree model as XGBoost's JSON. */
function formatXgboost(arena: Arena, trained: TrainedModel, from: string): string {
  if (!trained.tensors.some(({ name }) => name === 'nodes')) {
    const rule = `${from} must contain a boosting or random-forest model`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${trained.model}: export it to FILE.onnx`);
  }
  const { floats, integers } = createTensorLookup(arena, trained);
  const facts = trained.facts as TreesMetadata & ColumnFacts;
  const values = { ...readTreeValues(facts, { integers }), notes: floats('notes').values };
  return writeXgboost(facts, values);
}

/** The distance between neighbouring 32-bit floats near a number. */
const measureSpacing = (near: number) =>
  Number((2 ** (Math.floor(Math.log2(Math.abs(near))) - 23)).toPrecision(3));

/** The warning for a format whose predictions are f32, which cannot hold all digits of labels near `offset`. */
function describeRounding(path: string, offset: number): string {
  const rule = `${path} predicts 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}`;
  return `${rule}; FILE.onnx keeps full precision`;
}

/** Warnings for XGBoost and PyTorch, which subtract no offsets: they round a column as it is given. */
const describeRoundedColumns = (facts: TrainedModel['facts']): string[] =>
  listOffsets(facts).map(({ column, offset }) => {
    const name = facts.columnNames?.[column] ?? `column ${column}`;
    const rule = `${name} is near ${offset}, where 32-bit floats are ${measureSpacing(offset)} apart`;
    return `${rule}: this format rounds it, so predictions may differ; FILE.onnx keeps full precision`;
  });

/** Writes a saved model for other programs: as ONNX, trees for XGBoost, or a network for PyTorch. */
export async function exportModel(
  arena: Arena,
  trained: TrainedModel,
  { from, to, warn }: Conversion,
): Promise<string> {
  requireSingleTarget(trained.facts, 'convert');
  const { model, facts } = trained;
  const isNet = model === 'dnn' || model === 'cnn';
  const isOnnx = to.endsWith('.onnx');
  const offset = getLabelOffset(facts);
  if (offset !== 0 && !isOnnx) warn(describeRounding(to, offset));
  const write = async (content: Uint8Array | string) => {
    await makeFolder(dirname(resolve(to)));
    await writeFileAtomic(to, to, [content]);
    return model;
  };
  if (!isOnnx) for (const text of describeRoundedColumns(facts)) warn(text);
  if (!isOnnx && !to.endsWith('.safetensors')) return write(formatXgboost(arena, trained, from));
  if (!isNet && !isOnnx) {
    const rule = `${from} must contain a dnn or cnn model for FILE.safetensors`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${model}`);
  }
  if (facts['kernels'] !== undefined) {
    const rule = `${from} has custom layers, which other tools do not support`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  const { floats, integers } = createTensorLookup(arena, trained);
  if (!isNet) {
    const { writeTableModel } = await import('./onnx/table-models.ts');
    const find = { floats: (name: string) => floats(name).values, integers };
    return write(writeTableModel(trained, find, PERPETUUM_VERSION));
  }
  const { writeOnnx } = await import('./onnx/nets.ts');
  const network = facts as Parameters<typeof writeOnnx>[0];
  if (isOnnx) return write(writeOnnx(network, floats, PERPETUUM_VERSION));
  const { sequentialTensors } = await import('./pytorch.ts');
  await makeFolder(dirname(resolve(to)));
  const file = await openAtomicFile(to, to);
  try {
    await writeSafetensors(file, sequentialTensors(network, floats).map(toStreamedTensor));
    await file.finish();
  } finally {
    await file.discard();
  }
  return model;
}
