/** True if `model` is the path of a user's module, not the name of a built-in model. */
export const isProgramPath = (model: string): boolean => /\.m?[jt]s$/.test(model);

/** The options of built-in models that take a user's function, or the path of a module with one. */
export const codeOptions: readonly string[] = ['loss', 'eval-metric'];

type Options = Readonly<Record<string, unknown>>;

export const listCodeModules = (options: Options): readonly string[] =>
  codeOptions
    .map((name) => options[name])
    .filter((value): value is string => typeof value === 'string' && isProgramPath(value));

export const hasInlineCode = (options: Options): boolean =>
  codeOptions.some((name) => typeof options[name] === 'object');

export const hasUserCode = (options: Options): boolean =>
  hasInlineCode(options) || listCodeModules(options).length > 0;

/** True if the threads of a training import a user's code. */
export const importsUserCode = (job: { readonly model: string; readonly options: Options }) =>
  isProgramPath(job.model) || listCodeModules(job.options).length > 0;
