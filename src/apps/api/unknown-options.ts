// Warns about unknown options. They are not errors, because existing programs must keep running.
import type { OptionTable } from '../../models/core/options.ts';
import { suggestOption } from '../../models/core/suggest-option.ts';
import type { FitOptions } from './estimator.ts';

export type EstimatorSpec = {
  readonly name: string;
  readonly table: OptionTable;
  /** Valid options that are not in the table. */
  readonly more?: readonly string[];
};

const commonOptions: Readonly<Record<keyof FitOptions, true>> = {
  threads: true,
  seed: true,
  passes: true,
  tolerance: true,
  consistency: true,
  staleness: true,
  warmStart: true,
  table: true,
  memory: true,
  signal: true,
  onProgress: true,
  onMessage: true,
};

const warned = new Set<string>();

/** All options of a class. */
export function listOptionNames({ table, more = [] }: EstimatorSpec): readonly string[] {
  return [...Object.keys(table), ...Object.keys(commonOptions), ...more];
}

/** Warns once per model and unknown name. */
export function warnAboutUnknownOptions(
  model: string,
  known: readonly string[],
  options: object,
): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name) || warned.has(`${model} ${name}`)) continue;
    warned.add(`${model} ${name}`);
    const suggestion = suggestOption(name, known);
    const hint =
      suggestion === undefined ? `it has ${known.join(', ')}` : `did you mean ${suggestion}?`;
    process.emitWarning(`${model} has no option ${name}, which is ignored: ${hint}`, {
      type: 'PerpetuumWarning',
      code: 'UNKNOWN_OPTION',
    });
  }
}
