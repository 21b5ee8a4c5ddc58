// Imports an ONNX, XGBoost or LightGBM model as a saved model.
import { isInt32Array } from '../../base/built-ins.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { TrainedModel } from '../core/model.ts';
import { findModel } from '../registry.ts';
import { withReservedFolder } from '../store/model-folder.ts';
import { saveModel } from '../store/saved.ts';
import { listDeclaredTensors, validateSavedModel } from '../store/stored.ts';
import { treeTensors, validateStoredTrees } from '../trees/stored.ts';
import type { Conversion } from './export.ts';
import type { ImportedModel } from './tasks.ts';

declare const PERPETUUM_VERSION: string;

export async function importModel(
  arena: Arena,
  { from, to, warn, runTask, signal }: Conversion,
): Promise<string> {
  const { model, facts, values, notes = [] } = (await runTask({ from })) as ImportedModel;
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
  await withReservedFolder(to, () => saveModel(to, arena, trained, { ...card, signal }));
  return model;
}
