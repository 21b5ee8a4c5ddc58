// The convert job. Exports a saved model to ONNX, trees to XGBoost's JSON, or a network to PyTorch.
// Imports an ONNX, XGBoost or LightGBM model as a saved model.
import { readFile, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { SystemError } from '../base/errors.ts';
import { toStreamedTensor, writeSafetensors } from '../models/store/safetensors.ts';
import { isAddress } from '../base/files/address.ts';
import { makeFolder, openAtomicFile, writeFileAtomic } from '../base/files/atomic-file.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { withReservedFolder } from '../models/store/model-folder.ts';
import { saveModel } from '../models/store/saved.ts';
import { requireSingleTarget } from '../models/core/targets.ts';
import { validateSavedModel, listDeclaredTensors } from '../models/store/stored.ts';
import type { TrainedModel } from '../models/core/model.ts';
import { findModel } from '../models/registry.ts';
import { validateStoredTrees, treeTensors, type TreesMetadata } from '../models/trees/stored.ts';
import { isLightgbm, readLightgbm } from '../models/interop/lightgbm/read.ts';
import { readXgboost } from '../models/interop/xgboost/read.ts';
import { writeXgboost } from '../models/interop/xgboost/write.ts';
import type { ConvertJob, JobDone, JobHooks } from './job.ts';
import { openModel } from './saved-model.ts';
import { withHost } from './job-host.ts';
import { getLabelOffset } from '../models/core/label-offset.ts';
import { listOffsets } from '../data/offsets/saved.ts';

declare const PERPETUUM_VERSION: string;

type ImportedModel = Pick<TrainedModel, 'model' | 'facts'> & {
  readonly values: Readonly<Record<string, Int32Array | Float32Array>>;
  readonly notes?: readonly string[];
};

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
    const rule = `${from} must hold a model of boosting or random-forest, or the result be a FILE.onnx`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${trained.model}`);
  }
  const { floats, integers } = createTensorLookup(arena, trained);
  const [nodes, starts, words] = ['nodes', 'starts', 'words'].map(integers);
  const facts = trained.facts as TreesMetadata & { readonly columnNames: readonly string[] };
  const values = { nodes: nodes!, starts: starts!, words: words!, notes: floats('notes').values };
  return writeXgboost(facts, values);
}

/** The distance between neighbouring 32-bit floats near a number. */
const measureSpacing = (near: number) =>
  Number((2 ** (Math.floor(Math.log2(Math.abs(near))) - 23)).toPrecision(3));

/** The warning for a format whose predictions are f32, which cannot hold all digits of labels near `offset`. */
function describeRounding(path: string, offset: number): string {
  const rule = `${path} predicts 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}`;
  return `${rule}; FILE.onnx keeps all digits`;
}

/** Warnings for XGBoost and PyTorch, which subtract no offsets: they round a column as it is given. */
const describeRoundedColumns = (facts: TrainedModel['facts']): string[] =>
  listOffsets(facts).map(({ column, offset }) => {
    const name = (facts['columnNames'] as readonly string[])[column] ?? `column ${column}`;
    const rule = `${name} is near ${offset}, where 32-bit floats are ${measureSpacing(offset)} apart`;
    return `${rule}: this format rounds it, so predictions may differ; FILE.onnx keeps the digits`;
  });

/** Writes a saved model for other programs: as ONNX, trees for XGBoost, or a network for PyTorch. */
async function exportModel(
  arena: Arena,
  { from, to }: ConvertJob,
  { onEvent }: Pick<JobHooks, 'onEvent'>,
): Promise<string> {
  const { trained } = await openModel(from, arena);
  requireSingleTarget(trained.facts, 'convert');
  const { model, facts } = trained;
  const isNet = model === 'dnn' || model === 'cnn';
  const isOnnx = to.endsWith('.onnx');
  const offset = getLabelOffset(facts);
  if (offset !== 0 && !isOnnx) onEvent({ kind: 'warning', text: describeRounding(to, offset) });
  const write = async (content: Uint8Array | string) => {
    await makeFolder(dirname(resolve(to)));
    await writeFileAtomic(to, to, [content]);
    return model;
  };
  if (!isOnnx) for (const text of describeRoundedColumns(facts)) onEvent({ kind: 'warning', text });
  if (!isOnnx && !to.endsWith('.safetensors')) return write(formatXgboost(arena, trained, from));
  if (!isNet && !isOnnx) {
    const rule = `${from} must hold a model of dnn or cnn for FILE.safetensors`;
    throw new SystemError('ERR_CONFIG', `${rule}, got ${model}`);
  }
  if (facts['kernels'] !== undefined) {
    const rule = `${from} has layers of your own, which other programs do not know`;
    throw new SystemError('ERR_CONFIG', rule);
  }
  const { floats, integers } = createTensorLookup(arena, trained);
  if (!isNet) {
    const { writeTableModel } = await import('../models/interop/onnx/table-models.ts');
    const find = { floats: (name: string) => floats(name).values, integers };
    return write(writeTableModel(trained, find, PERPETUUM_VERSION));
  }
  const { writeOnnx } = await import('../models/interop/onnx/nets.ts');
  const network = facts as Parameters<typeof writeOnnx>[0];
  if (isOnnx) return write(writeOnnx(network, floats, PERPETUUM_VERSION));
  const { sequentialTensors } = await import('../models/interop/pytorch.ts');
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

/** First byte of an ONNX file: the tag of its format version. The other formats are text. */
const onnxFirstByte = 8;

/** Reads an ONNX, XGBoost or LightGBM model. */
async function readForeignModel(from: string): Promise<ImportedModel> {
  const bytes = await readFile(from);
  if (bytes[0] === onnxFirstByte || from.endsWith('.onnx')) {
    return (await import('../models/interop/onnx/read/model.ts')).readOnnx(from, bytes);
  }
  const text = bytes.toString();
  if (!isLightgbm(text) && !/^\s*\{/.test(text)) {
    const rule = `${from} must be a model in ONNX, of XGBoost as JSON, or of LightGBM as text or JSON`;
    const remedy = 'scikit-learn saves its own with examples/from_scikit_learn.py';
    throw new SystemError('ERR_DATA', `${rule}; ${remedy}`);
  }
  return { model: 'boosting', ...(isLightgbm(text) ? readLightgbm : readXgboost)(from, text) };
}

async function importModel(
  arena: Arena,
  { from, to }: ConvertJob,
  { onEvent }: Pick<JobHooks, 'onEvent'>,
): Promise<string> {
  const { model, facts, values, notes = [] } = await readForeignModel(from);
  for (const text of notes) onEvent({ kind: 'warning', text });
  const addresses = Object.entries(values).map(([name, cells]) => {
    const at = arena.allocate(cells.byteLength + 16);
    (cells instanceof Int32Array ? arena.i32 : arena.f32).set(cells, at / 4);
    return [name, at] as const;
  });
  const at = Object.fromEntries(addresses);
  const { rules = validateStoredTrees } = (await findModel(model)) ?? {};
  const { nodes, words } = values;
  const tensors =
    nodes === undefined
      ? listDeclaredTensors(rules, facts, at)
      : treeTensors(
          { trees: Number(facts['trees']), nodes: nodes.length / 4, words: words!.length },
          (name) => at[name]!,
        );
  const trained: TrainedModel = { model, facts, tensors };
  validateSavedModel(from, trained, { arena, rules });
  const card = { version: PERPETUUM_VERSION, options: {}, training: { from } };
  await withReservedFolder(to, () => saveModel(to, arena, trained, card));
  return model;
}

/** @throws ERR_CONFIG for a model that cannot be converted */
export function convertJob(job: ConvertJob, { makeHost, onEvent }: JobHooks): Promise<JobDone> {
  return withHost({ threads: 1, makeHost }, async ({ arena }) => {
    const isRemote = isAddress(job.from);
    const stats = await stat(job.from).catch(() => undefined);
    if (stats === undefined && !isRemote) {
      const rule = `${job.from} must be a folder with a saved model, or a model in ONNX, of XGBoost or of LightGBM`;
      throw new SystemError('ERR_CONFIG', `${rule}; it is not there`);
    }
    const model = await (isRemote || stats?.isDirectory() === true
      ? exportModel(arena, job, { onEvent })
      : importModel(arena, job, { onEvent }));
    return { command: 'convert', model, to: job.to };
  });
}
