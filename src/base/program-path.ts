// The user's own code: a custom algorithm, objective or metric. It runs only if the call names it, never because a
// model, a checkpoint, a log or a recording does: whatever reads those passes them through `mapStoredCode`.
import { inlineCodeText } from './option-text.ts';

/** True if `model` is the path of a user's module, not the name of a built-in model. */
export const isProgramPath = (model: string): boolean => /\.m?[jt]s$/.test(model);

/** The options of built-in models that take a user's function, or the path of a module with one. */
export const codeOptions: readonly string[] = ['loss', 'eval-metric'];

type Options = Readonly<Record<string, unknown>>;

export const listCodeModules = (options: Options): readonly string[] =>
  codeOptions
    .map((name) => options[name])
    .filter((value): value is string => typeof value === 'string' && isProgramPath(value));

/** The keys of `codeOptions` and their aliases, in any spelling. */
const codeKey = /^(loss|objective|eval[-_]?metric)$/i;

/** A copy of stored data in which `replace` has replaced each module that a code option names, at any depth. */
export function mapStoredCode<T>(
  stored: T,
  replace: (path: string) => string,
  key = '',
  isCode = false,
): T {
  if (typeof stored === 'string')
    return isCode && (key === 'code' || /\.[cm]?[jt]s\b/.test(stored))
      ? (replace(stored) as T)
      : stored;
  if (typeof stored !== 'object' || stored === null || ArrayBuffer.isView(stored)) return stored;
  if (Array.isArray(stored))
    return stored.map((item: unknown) => mapStoredCode(item, replace, key, isCode)) as T;
  const entries = Object.entries(stored as object).map(([name, value]: [string, unknown]) => [
    name,
    mapStoredCode(value, replace, name, isCode || codeKey.test(name)),
  ]);
  return Object.fromEntries(entries) as T;
}

/** Makes stored modules look like inline code, which a new training asks the user to pass again. */
export const forgetStoredCode = <T>(stored: T): T => mapStoredCode(stored, () => inlineCodeText);

export const hasInlineCode = (options: Options): boolean =>
  codeOptions.some((name) => typeof options[name] === 'object');

export const hasUserCode = (options: Options): boolean =>
  hasInlineCode(options) || listCodeModules(options).length > 0;

/** True if the threads of a training import a user's code. */
export const importsUserCode = (job: { readonly model: string; readonly options: Options }) =>
  isProgramPath(job.model) || listCodeModules(job.options).length > 0;
