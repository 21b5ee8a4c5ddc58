// The long parts of a conversion: encoding a file, and parsing and checking one. They are plain data, so that a thread can run them.
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { ColumnFacts, TrainedModel } from '../core/model.ts';
import { readTreeValues } from '../trees/one-row.ts';
import { type TreesMetadata, validateStoredTrees } from '../trees/stored.ts';
import { checkCategories } from './foreign-trees.ts';
import { isLightgbm, readLightgbm } from './lightgbm/read.ts';
import { readXgboost } from './xgboost/read.ts';
import { writeXgboost } from './xgboost/write.ts';
import { validateSavedModel } from '../store/stored.ts';
import { isUint8Array } from '../../base/built-ins.ts';

declare const PERPETUUM_VERSION: string;

type EncodingTask = {
  readonly format: 'ONNX network' | 'ONNX' | 'XGBoost';
  readonly trained: TrainedModel;
};

/** A path alone gives its `ImportedModel`. With `imported`, that model of trees is checked, once it is in the host's memory. */
type ImportTask = { readonly from: string; readonly imported?: TrainedModel };

/** An `EncodingTask` gives the bytes of the file. */
export type ConversionTask = EncodingTask | ImportTask;

/** Looks up a model's tensors by name, as f32 or i32. A missing tensor is empty. */
export function viewTensors(arena: Pick<Arena, 'f32' | 'i32'>, { tensors }: TrainedModel) {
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

async function encodeFile(
  { format, trained }: EncodingTask,
  arena: Pick<Arena, 'f32' | 'i32'>,
): Promise<Uint8Array> {
  const { floats, integers } = viewTensors(arena, trained);
  if (format === 'XGBoost') {
    const facts = trained.facts as TreesMetadata & ColumnFacts;
    const values = { ...readTreeValues(facts, { integers }), notes: floats('notes').values };
    return new TextEncoder().encode(writeXgboost(facts, values));
  }
  if (format === 'ONNX network') {
    const { writeOnnx } = await import('./onnx/nets.ts');
    return writeOnnx(trained.facts as Parameters<typeof writeOnnx>[0], floats, PERPETUUM_VERSION);
  }
  const { writeTableModel } = await import('./onnx/table-models.ts');
  const find = { floats: (name: string) => floats(name).values, integers };
  return writeTableModel(trained, find, PERPETUUM_VERSION);
}

export type ImportedModel = Pick<TrainedModel, 'model' | 'facts'> & {
  readonly values: Readonly<Record<string, Int32Array | Float32Array>>;
};

/** First byte of an ONNX file: the tag of its format version. The other formats are text. */
const onnxFirstByte = 8;

/** Reads an ONNX, XGBoost or LightGBM model. */
async function readForeignModel(from: string): Promise<ImportedModel> {
  const bytes = await readFile(from);
  if (bytes[0] === onnxFirstByte || from.endsWith('.onnx')) {
    return (await import('./onnx/read/model.ts')).readOnnx(from, bytes);
  }
  const text = bytes.toString();
  if (!isLightgbm(text) && !/^\s*\{/.test(text)) {
    const rule = `${from} must be an ONNX model, an XGBoost JSON model, or a LightGBM text or JSON model`;
    const remedy = 'export scikit-learn models with examples/from_scikit_learn.py';
    throw new SystemError('ERR_DATA', `${rule}; ${remedy}`);
  }
  const trees = (isLightgbm(text) ? readLightgbm : readXgboost)(from, text);
  checkCategories(from, trees);
  return { model: 'boosting', ...trees };
}

/** A copy in shared memory, which a message does not copy again. */
function share<Values extends Uint8Array | Int32Array | Float32Array>(values: Values): Values {
  // The constructor of a Buffer is deprecated, and warns.
  const Type = (isUint8Array(values) ? Uint8Array : values.constructor) as new (
    buffer: ArrayBufferLike,
  ) => Values;
  const shared = new Type(new SharedArrayBuffer(values.byteLength));
  shared.set(values);
  return shared;
}

/** `buffer`: the memory of the host. */
export async function runConversionTask(
  task: ConversionTask,
  buffer: ArrayBufferLike,
): Promise<Uint8Array | ImportedModel | void> {
  const arena = { f32: new Float32Array(buffer), i32: new Int32Array(buffer) };
  if ('format' in task) return share(await encodeFile(task, arena));
  const { from, imported } = task;
  if (imported) return validateSavedModel(from, imported, { arena, rules: validateStoredTrees });
  const model = await readForeignModel(from);
  const values = Object.entries(model.values).map(([name, cells]) => [name, share(cells)] as const);
  return { ...model, values: Object.fromEntries(values) };
}
