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
import { forEachRange } from '../../base/steps.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

declare const PERPETUUM_VERSION: string;

export async function importModel(
  arena: Arena,
  { from, to, runTask, signal }: Conversion,
): Promise<string> {
  const { model, facts, values } = (await runTask({ from })) as ImportedModel;
  const at: Record<string, number> = {};
  for (const [name, cells] of Object.entries(values)) {
    const start = (at[name] = arena.allocate(cells.byteLength + 16)) / 4;
    const memory = isInt32Array(cells) ? arena.i32 : arena.f32;
    const copying = forEachRange(cells.length, 1, (first, last) =>
      memory.set(cells.subarray(first, last), start + first),
    );
    await runCooperatively(copying, signal);
  }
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
  // Only trees take long to check. The rules of all models would make the threads' bundle much larger.
  if (nodes === undefined) validateSavedModel(from, trained, { arena, rules });
  else await runTask({ from, imported: trained });
  const card = { version: PERPETUUM_VERSION, options: {}, training: { from } };
  await withReservedFolder(to, { signal }, () =>
    saveModel(to, arena, trained, { ...card, signal }),
  );
  return model;
}
