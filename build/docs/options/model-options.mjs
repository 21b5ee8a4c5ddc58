// The documentation of the hyperparameters of estimator classes, from the models' option tables and texts.mjs.
import { readCatalogue } from '../../bundles/catalogue.mjs';
import { importSource } from '../../bundles/import-source.mjs';
import { resolveSource } from '../../setup.mjs';
import { optionTexts } from './texts.mjs';
import { describeAlias, describeFixed, describeOption, toCamelCase } from './wording.mjs';

const entries = Object.entries(optionTexts).flatMap(([owners, options]) =>
  Object.entries(options).flatMap(([names, texts]) =>
    names.split(' ').map((name) => ({ owners: owners.split(' '), name, texts })),
  ),
);

/** `maxIter` and `tol` are common to all classes, but each model has its own meaning and default. */
function specializeRunOption(option, { defaultMaxIter, tol }) {
  if (option.name === 'tol') {
    const ignored = 'this model has no convergence test';
    return tol ? [{ name: option.name, ...tol }] : [option, { ignored }];
  }
  if (defaultMaxIter === 1) return [option, { ignored: 'this model does not iterate' }];
  return [{ ...option, defaultText: defaultMaxIter.toLocaleString('en-US') }];
}

export async function readModelOptionDocs() {
  const models = await readCatalogue();
  const [{ listFixedOptions }, { runOptions }] = await Promise.all(
    ['src/apps/api/options/fixed-options.ts', 'src/models/core/options/run-options.ts'].map(
      (path) => importSource(resolveSource(path)),
    ),
  );
  const used = new Set();
  function findTexts(name, owners) {
    const found = entries.filter(
      (entry) =>
        [name, '*'].includes(entry.name) &&
        entry.owners.some((owner) => owner === '*' || owners.includes(owner)),
    );
    for (const entry of found) used.add(entry);
    return Object.assign({}, ...found.map(({ texts }) => texts));
  }
  const findOption = (options, name) => options.find((each) => toCamelCase(each.name) === name);
  const listSiblings = (model) => [...model.options, ...runOptions];

  /** The text of an option, an alias or an ignored parameter of a model; undefined if the model has none of this name. */
  function describe(model, name, typeName) {
    const option = findOption(model.options, name);
    const target = model.options.find(({ aliases = {} }) => Object.hasOwn(aliases, name));
    const rule = listFixedOptions(model.name).get(name);
    if ((option ?? target ?? rule) === undefined) return undefined;
    const texts = findTexts(name, [model.name, typeName]);
    if ((option ?? target) && (rule ?? texts.ignored) && !option?.help.startsWith('no effect')) {
      throw new Error(
        `${name} is an option of ${model.name}, but published as ignored: remove it from src/apps/api/options/fixed-options.ts and build/docs/options/texts.mjs`,
      );
    }
    if (option !== undefined) return describeOption(option, listSiblings(model), texts);
    return target
      ? (texts.help ?? describeAlias(target, name))
      : describeFixed(rule, texts.ignored);
  }

  /** The text of a common option, if the model has its own; otherwise undefined. */
  function describeCommon(model, name, typeName) {
    const option = findOption(runOptions, name);
    if (option === undefined) return undefined;
    const texts = findTexts(name, [model.name, typeName]);
    if (name !== 'maxIter' && name !== 'tol')
      return texts.help && describeOption(option, listSiblings(model), texts);
    if (name === 'tol' && model.tol && texts.ignored)
      throw new Error(`${model.name} has a tol, but build/docs/options/texts.mjs calls it ignored`);
    const [own, usual] = specializeRunOption(option, model);
    return describeOption(own, listSiblings(model), texts.help ? texts : { ...usual, ...texts });
  }

  /** The entries of texts.mjs that no call has used, as `owners: name`. */
  const listUnusedTexts = () =>
    entries
      .filter((each) => !used.has(each))
      .map(({ owners, name }) => `${owners.join(' ')}: ${name}`);
  return { models, describe, describeCommon, listUnusedTexts };
}
