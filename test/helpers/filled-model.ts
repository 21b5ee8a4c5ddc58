// Saved models whose weights all have one value, which tells them apart.
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import { limits } from '../../src/base/limits.ts';
import { saveModel } from '../../src/models/store/saved.ts';

const layout = planLayout(1, 32 * 2 ** 20);
export const createArena = () => openArena(createMemory(layout.bytes), layout, true);

/** Three blocks of rows. */
export const [rows, columns] = [600, 256];
const arena = createArena();
const at = arena.allocate(4 * rows * columns);

export function saveFilled(path: string, value: number): Promise<string> {
  arena.f32.fill(value, at / 4, at / 4 + rows * columns);
  const trained = { model: 'mlr', facts: {}, tensors: [{ name: 'v', shape: [rows, columns], at }] };
  return saveModel(path, arena, trained, { version: '1.2.3', options: {}, training: {} });
}

/** Runs `body` with other limits. */
export async function withLimits<T>(
  changed: Partial<Record<keyof typeof limits, number>>,
  body: () => Promise<T>,
): Promise<T> {
  const before = { ...limits };
  Object.assign(limits, changed);
  return body().finally(() => Object.assign(limits, before));
}

/** Limits under which such a model has one file, or three parts. */
export const layouts = { 'one file': {}, parts: { partBytes: 2 ** 18 } };
