// Reads the hyperparameter search of a training. The syntax of its values:
//
//   --search max-depth=4,6,8                 a list
//   --search 'hidden-layer-sizes=64|64,32'   a list of values that contain commas
//   --search n-estimators=50..400            a range, of integers if the option takes integers
//   --search alpha=1e-4..1:log               a logarithmic range
import { searchOptions } from '../../../jobs/options/train-options.ts';
import {
  createSearchSpec,
  findSearchableOption,
  type SearchSpec,
} from '../../../jobs/search/spec.ts';
import type { OptionSpec } from '../../../models/core/options/options.ts';
import { renameAlias } from '../../../models/core/options/aliases.ts';
import { pickExplicit, toOptionList, type Flags } from './option.ts';
import type { ModelInfo } from './request.ts';
import { spaceOptions } from './train-options.ts';
import { readArguments, usageError } from './values.ts';

const example = 'for example --search max-depth=4,6,8 or --search alpha=1e-4..1:log';

const booleans: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  false: false,
  no: false,
};

/** Reads one value as the command line reads that of the option. */
function parseValue(option: OptionSpec, word: string, model: string) {
  const { name } = option;
  if (option.type !== 'boolean' || word === option.or) {
    const grammar = { options: [option], model, context: `perpetuum train ${model}` };
    const { given } = readArguments([`--${name}=${word}`], grammar);
    return given[name] as string | number;
  }
  if (Object.hasOwn(booleans, word)) return booleans[word]!;
  throw usageError(
    `--search ${name} takes true and false, got "${word}"`,
    `write --search ${name}=true,false`,
  );
}

function parseValues(
  option: OptionSpec,
  values: string,
  model: string,
): SearchSpec['space'][string] {
  const isNumeric = option.type === 'number' || option.type === 'integer';
  const [, from, to, log] = (isNumeric && /^((?:(?!\.\.).)+)\.\.(.+?)(:log)?$/.exec(values)) || [];
  if (from === undefined || to === undefined) {
    const words = values.split(values.includes('|') ? '|' : ',');
    return words.map((word) => parseValue(option, word.trim(), model));
  }
  const [min, max] = [from, to].map((word) =>
    Number(parseValue({ ...option, words: {} }, word, model)),
  );
  return { min: min!, max: max!, log: log !== undefined };
}

/** The search that the options ask for; undefined without --search. @throws ERR_CONFIG */
export function parseSearch(model: ModelInfo | undefined, flags: Flags): SearchSpec | undefined {
  const { search } = pickExplicit(spaceOptions, flags);
  if (search === undefined) {
    const dependent = toOptionList(searchOptions).find(({ name }) => flags[name])?.name;
    if (dependent === undefined) return undefined;
    const remedy =
      dependent === 'scoring' ? 'remove it: an evaluation reports all metrics' : example;
    throw usageError(`--${dependent} needs --search NAME=VALUES`, remedy);
  }
  if (model === undefined) {
    throw usageError(
      '--search varies the options that a program declares',
      'declare them in its options',
    );
  }
  const space: Record<string, SearchSpec['space'][string]> = {};
  for (const setting of search) {
    const [, typed, values] = /^([^=]+)=(.+)$/s.exec(setting) ?? [];
    if (typed === undefined || values === undefined) {
      throw usageError(`--search must be NAME=VALUES, got "${setting}"`, example);
    }
    const isEpochs = typed === 'epochs' && !model.options.some(({ name }) => name === typed);
    const name = isEpochs ? 'max-iter' : renameAlias(model.options, typed);
    const option = findSearchableOption(model, name);
    if (name in space || flags[name] !== undefined) {
      throw usageError(
        `${name} must be either set or searched, and only once`,
        'leave one of them out',
      );
    }
    space[name] = parseValues(option, values, model.name);
  }
  return createSearchSpec(model, { ...pickExplicit(searchOptions, flags), space });
}
