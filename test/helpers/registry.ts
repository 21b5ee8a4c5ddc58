// All models with their code, for tests that go over them. `trainable`: those and auto, which tries some of them.
import { auto } from '../../src/models/auto/model.ts';
import type { OptionSpec } from '../../src/models/core/options/options.ts';
import { loadModels, type AnyModel } from '../../src/models/registry.ts';

export const models = await loadModels();
export const trainable = [auto, ...models];

export function findModel(name: string): AnyModel | undefined {
  return models.find((model) => model.name === name);
}

/** The options of a model, or of auto. */
export const specsFor = (name: string): readonly OptionSpec[] =>
  trainable.find((model) => model.name === name)?.options ?? [];
