// Warns users about options that they gave but that have no effect.
import { dedupeMessages, formatMessage, msg, type Message } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { LooseModel } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import { formatFlagList, lockStepReason, type Unused } from '../../models/core/options/unused.ts';
import {
  corpusOptions,
  featureOptions,
  ratingOptions,
  readOptions,
  tableOptions,
  wordOptions,
} from './input-options.ts';
import { flattenTable, type Options } from './option.ts';
import { listWrittenFlags, type OptionSources } from '../../models/core/settings/sources.ts';

const listFlags = (table: Options) => flattenTable(table).map(({ name }) => name);

// Ratings have missing values, too.
const { missingValues: _, ...sampleOptions } = tableOptions;

/** Options for reading data of each kind. */
const readingOptions: Readonly<Record<Dataset['kind'], readonly string[]>> = {
  samples: listFlags({ ...sampleOptions, imageSize: readOptions.imageSize }),
  ratings: listFlags(ratingOptions),
  corpus: listFlags(corpusOptions),
};

/** Reading options that are fixed at training time, and so have no effect with a saved model. */
const fixedAtTraining = listFlags({ ...featureOptions, ...wordOptions });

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

type UnusedCheck = {
  readonly data: Samples;
  readonly sources: OptionSources;
  readonly options: ModelOptions;
  readonly consistency: string;
};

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

/** Warnings about reading options that have no effect with a saved model. `flags`: names of the given options. */
export function listUnusedForSavedModel(
  { name, input }: Pick<LooseModel, 'name' | 'input'>,
  sources: OptionSources,
) {
  const why = 'because that was fixed during training';
  const unused: Unused<string> = {
    ...Object.fromEntries(fixedAtTraining.map((option) => [option, why])),
    ...unusedForOtherData(input),
    ...(input === 'samples' && { phrases: why }),
  };
  return formatWarnings(
    name,
    listWrittenFlags(sources).flatMap((option) =>
      unused[option] ? [[option, unused[option]] as const] : [],
    ),
  );
}

/** Warnings about options that have no effect in a training. */
export function listUnusedWarnings(
  model: LooseModel,
  { data, sources, options, consistency }: UnusedCheck,
): Message[] {
  const unused: Unused<string> = {
    ...(model.readsFiles !== true && unusedForOtherData(model.input)),
    ...('hasTimes' in data && data.hasTimes === true && { 'day-first': false }),
    ...model.unused?.(options, data),
  };
  const ignored = listWrittenFlags(sources).flatMap((name) => {
    const why = unused[name];
    // Skip the lock-step warning with --consistency bsp: the user has asked for lock-step.
    return !why || (why === lockStepReason && consistency === 'bsp') ? [] : [[name, why] as const];
  });
  return formatWarnings(model.name, ignored);
}
