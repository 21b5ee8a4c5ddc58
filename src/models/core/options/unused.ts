// Warns users about options that they gave but that have no effect.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { ModelOptions } from './options.ts';
import {
  dedupeMessages,
  formatMessage,
  joinMessages,
  msg,
  type Message,
} from '../../../base/message.ts';

/** Options that every training accepts, and some models ignore. */
export const runSettings = ['consistency', 'staleness', 'tol', 'maxIter', 'audit'] as const;

/**
 * Maps options to the reason why they have no effect, worded to follow "lasso ignores --cv". `false` means that the
 * option has an effect.
 */
export type Unused<Names extends PropertyKey> = {
  readonly [Name in Names | (typeof runSettings)[number]]?: Message | false;
};

const lockStepReason = 'because it is synchronous';
/** Options without effect in models whose reads are never stale. */
export const lockStepOnly = { consistency: lockStepReason, staleness: lockStepReason };
/** Like `lockStepOnly`, but also marks --audit as unused, for models that have no message of their own for it. */
export const lockStepUnusedOptions = { ...lockStepOnly, audit: lockStepReason };

/** Marks all run settings as unused, for a model that does not iterate. */
export const singlePassOptions = (reason: string): Unused<never> =>
  Object.fromEntries(runSettings.map((name) => [name, reason]));

const tableOptions = [
  'drop',
  'columns',
  'categorical',
  'numeric',
  'text',
  'tags',
  'tf-idf',
  'missing',
  'decimal',
];
const textOptions = [
  'text-column',
  'date-column',
  'name-column',
  'documents',
  'stop-words',
  'min-df',
];

/** Options for reading data of each kind. */
export const readingOptions: Readonly<Record<Dataset['kind'], readonly string[]>> = {
  samples: [...tableOptions, 'day-first', 'time-zone', 'ignore-case', 'image-size', 'phrases'],
  ratings: ['user', 'item', 'rating'],
  corpus: [...textOptions, 'max-df', 'min-length', 'phrases', 'vocabulary'],
};
/** Reading options that are fixed at training time, and so have no effect with a saved model. */
const fixedAtTraining = [
  'time-zone',
  'drop',
  'columns',
  'categorical',
  'numeric',
  'text',
  'tags',
  'tf-idf',
  'missing',
  'ignore-case',
  'stop-words',
  'min-df',
  'max-df',
  'min-length',
];
const learnsFrom = { samples: 'rows', ratings: 'ratings', corpus: 'documents' };

/** Marks the reading options for other kinds of data as unused. */
function unusedForOtherData(input: Dataset['kind']): Unused<string> {
  const why = `because it trains on ${learnsFrom[input]}`;
  const relevant = new Set(readingOptions[input]);
  const others = Object.values(readingOptions)
    .flat()
    .filter((name) => !relevant.has(name));
  // Only rows can be held out in groups, not ratings or documents.
  const names = input === 'samples' ? others : [...others, 'group'];
  return Object.fromEntries(names.map((name) => [name, why]));
}

type UnusedCheck<Data> = {
  readonly data: Data;
  /** Names of given options on the command line. */
  readonly typed: readonly string[];
  readonly options: ModelOptions;
  readonly consistency: string;
};

type Model<Data> = {
  readonly name: string;
  readonly input: Dataset['kind'];
  /** The model reads its files itself. */
  readonly readsFiles?: boolean;
  unused?(options: ModelOptions, data: Data): Unused<string>;
};

/** Lists options by their flags, as in `--a, --b and --c`. */
export function formatFlagList(names: readonly string[]): Message {
  const flags = names.map((name) => msg`--${name}`);
  const last = flags.pop() ?? '';
  return flags.length === 0 ? last : msg`${joinMessages(flags, ', ')} and ${last}`;
}

/** A line for each reason, with the options that it applies to. */
function formatWarnings(
  model: string,
  ignored: readonly (readonly [name: string, why: Message])[],
): Message[] {
  return dedupeMessages(ignored.map(([, why]) => why)).map((reason) => {
    const alike = ignored.filter(([, why]) => formatMessage(why) === formatMessage(reason));
    return msg`${model} ignores ${formatFlagList(alike.map(([name]) => name))} ${reason}`;
  });
}

/** Warnings about reading options that have no effect with a saved model. `typed`: names of the given options. */
export function listUnusedForSavedModel(
  { name, input }: Pick<Model<never>, 'name' | 'input'>,
  typed: readonly string[],
) {
  const why = 'because that was fixed during training';
  const unused: Unused<string> = {
    ...Object.fromEntries(fixedAtTraining.map((option) => [option, why])),
    ...unusedForOtherData(input),
    ...(input === 'samples' && { phrases: why }),
  };
  return formatWarnings(
    name,
    typed.flatMap((option) => (unused[option] ? [[option, unused[option]] as const] : [])),
  );
}

/** Warnings about options that have no effect in a training. */
export function listUnusedWarnings<Data extends Dataset>(
  model: Model<Data>,
  { data, typed, options, consistency }: UnusedCheck<Data>,
): Message[] {
  const unused = {
    ...(model.readsFiles !== true && unusedForOtherData(model.input)),
    ...model.unused?.(options, data),
  };
  const ignored = typed.flatMap((name) => {
    const why = unused[name];
    // Skip the lock-step warning with --consistency bsp: the user has asked for lock-step.
    return !why || (why === lockStepReason && consistency === 'bsp') ? [] : [[name, why] as const];
  });
  return formatWarnings(model.name, ignored);
}
