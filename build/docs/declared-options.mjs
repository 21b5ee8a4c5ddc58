// The commands, models and options that the source declares, for the generators of the reference.
import { readCatalogue } from '../bundles/catalogue.mjs';
import { importSource, skipDynamicImports } from '../bundles/import-source.mjs';
import { resolveSource } from '../setup.mjs';

const sources = [
  'src/apps/cli/arguments/commands.ts',
  'src/apps/cli/arguments/error-meanings.ts',
  'src/apps/cli/arguments/help.ts',
  'src/apps/cli/arguments/option.ts',
  'src/base/errors.ts',
  'src/base/limits.ts',
  'src/base/name-case.ts',
  'src/jobs/options/train-options.ts',
];
const modules = await Promise.all(
  sources.map((path) => importSource(resolveSource(path), {}, [skipDynamicImports])),
);

/** The exports of `sources`. */
export const declared = Object.assign({}, ...modules);
export const catalogue = await readCatalogue();
export const trainingOptions = declared.listCommandOptions('train');

export function findModel(name) {
  const model = catalogue.find((each) => each.name === name);
  if (model === undefined) throw new Error(`there is no model ${name}`);
  return model;
}

/** An option of a model, or a general one with the model's help and default. */
export function findModelOption(modelName, name) {
  const model = findModel(modelName);
  const general = trainingOptions.find((option) => option.name === name);
  const own = model.options.find((option) => option.name === name);
  return own ?? (general && declared.specializeOption(model, general));
}

/** Names of the options that belong on a model's page. */
export function listModelOptionNames(modelName) {
  const { options, tol, everyday } = findModel(modelName);
  const hasIterations = tol !== undefined || everyday?.includes('max-iter');
  return [
    ...options.map(({ name }) => name),
    ...(hasIterations ? ['max-iter'] : []),
    ...(tol ? ['tol'] : []),
  ];
}
