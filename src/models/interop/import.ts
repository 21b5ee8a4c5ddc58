// Imports an ONNX, XGBoost or LightGBM model as a saved model.
import { readFile } from 'node:fs/promises';
import { isInt32Array } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { TrainedModel } from '../core/model.ts';
import { findModel } from '../registry.ts';
import { withReservedFolder } from '../store/model-folder.ts';
import { saveModel } from '../store/saved.ts';
import { listDeclaredTensors, validateSavedModel } from '../store/stored.ts';
import { treeTensors, validateStoredTrees } from '../trees/stored.ts';
import type { Conversion } from './export.ts';
import { isLightgbm, readLightgbm } from './lightgbm/read.ts';
import { readXgboost } from './xgboost/read.ts';

declare const PERPETUUM_VERSION: string;

type ImportedModel = Pick<TrainedModel, 'model' | 'facts'> & {
  readonly values: Readonly<Record<string, Int32Array | Float32Array>>;
  readonly notes?: readonly string[];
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
  return { model: 'boosting', ...(isLightgbm(text) ? readLightgbm : readXgboost)(from, text) };
}

export async function importModel(arena: Arena, { from, to, warn }: Conversion): Promise<string> {
  const { model, facts, values, notes = [] } = await readForeignModel(from);
  for (const text of notes) warn(text);
  const addresses = Object.entries(values).map(([name, cells]) => {
    const at = arena.allocate(cells.byteLength + 16);
    (isInt32Array(cells) ? arena.i32 : arena.f32).set(cells, at / 4);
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
