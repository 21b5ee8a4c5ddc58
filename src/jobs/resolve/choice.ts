// Applies what a rule or trial has chosen to a training's setup, and records its source.
import type { Message } from '../../base/message.ts';
import { camelCase, type ModelOptions } from '../../models/core/options/options.ts';
import type { Setting } from '../../models/core/settings/settings.ts';
import type { TrainingSetup } from './data-defaults-types.ts';
import { toOptionText } from '../../base/option-text.ts';

type Choice = Omit<Setting, 'value'> & {
  readonly options?: ModelOptions;
  readonly table?: Readonly<Record<string, true | readonly string[]>>;
  readonly note?: Message;
};

export function applyChoice<Read>(
  setup: TrainingSetup<Read>,
  { options, table, note, ...source }: Choice,
): TrainingSetup<Read> {
  const chosen = Object.entries({ ...options, ...table }).map(
    ([name, value]) => [camelCase(name), { value: toOptionText(value), ...source }] as const,
  );
  return {
    ...setup,
    options: { ...setup.options, ...options },
    settings: { ...setup.settings, ...Object.fromEntries(chosen) },
    ...(table && { table: { ...setup.table, ...table } }),
    ...(note && { notes: [...(setup.notes ?? []), note] }),
  };
}
