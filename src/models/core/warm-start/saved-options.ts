// The options that the model of a warm start was trained with.
import { camelCase } from '../../../base/name-case.ts';
import type { Settings } from '../settings/settings.ts';

/** `options`: as they were given, by their command-line names. Models of earlier releases have no `settings`. */
export type SavedOptions = {
  readonly options?: Readonly<Record<string, unknown>>;
  readonly settings?: Settings | undefined;
};

export const findSavedOption = ({ options, settings }: SavedOptions, name: string): unknown =>
  settings?.options[camelCase(name)]?.value ?? options?.[name];
