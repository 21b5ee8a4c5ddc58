// perpetuum recommend: the top items for a user, or the items most similar to an item.
import { limits } from '../../../base/limits.ts';
import { integer } from '../../../models/core/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import { fileOptions, parseInputOptions, resolveResources, splitModelArgument } from './input.ts';
import { flag, text, texts } from './option.ts';
import { deadline, memory, threads } from './train-options.ts';
import { usageError } from './values.ts';

/** Number of items that are recommended to a user. */
export const top = integer('items of each user', {
  default: 10,
  min: 1,
  max: limits.recommendedMax,
});

/** Options for reading the files of --exclude-known and --ratings. */
const { format, delimiter, header } = fileOptions;

export const recommend = defineCommand({
  name: 'recommend',
  summary: 'says what users would like best, by a saved model of ratings',
  usage: ['recommend MODELDIR --user ID [options]', 'recommend MODELDIR --item ID [options]'],
  about: [
    'MODELDIR is the folder that perpetuum train mf --out wrote. Prints the items with the highest ' +
      'predictions, best first; for a user whom the training data does not have, the items that ' +
      'most like: a mean rating counts for less where few have rated. An ID that begins with a dash ' +
      'is written --user=-ID. --ratings has what somebody new thinks of some items; --item shows ' +
      'items that are like one.',
  ],
  everyday: ['user', 'item', 'ratings', 'top', 'exclude-known', 'min-ratings', 'out', 'json'],
  examples: [
    'train mf ratings.csv --out model',
    'recommend model --user alice --top 10 --exclude-known ratings.csv',
    'recommend model --user newcomer --ratings newcomer.csv',
  ],
  options: {
    user: texts('ID', 'who is to like the items; may be repeated'),
    item: texts('ID', 'in place of --user: items that are like this one; may be repeated'),
    ratings: texts('DATA', 'ratings by these users, who may be new; may be repeated'),
    top,
    excludeKnown: texts('DATA', 'leave out what users rated in this file; may be repeated'),
    minRatings: integer('leave out items that fewer users rated in the training data', {
      default: 1,
      min: 1,
    }),
    out: text('FILE', 'file to write', { defaultText: 'stdout' }),
    threads,
    memory,
    deadline,
    json: flag('a line of JSON for each item'),
    format,
    delimiter,
    header,
  },
  read({ words, options, given, context }) {
    const { modelDirectory, data } = splitModelArgument(words, context, { by: 'train mf' });
    const [extra] = data;
    const example = `write ${context} MODELDIR --user ID`;
    if (extra !== undefined)
      throw usageError(`${context} takes one MODELDIR, got "${extra}"`, example);
    const { ratings, excludeKnown, minRatings: leastRatings, out, json, top: topK } = options;
    const [users, items] = [options.user, options.item].map((ids) => [...new Set(ids)]);
    const other = `${context} MODELDIR --item ID shows items that are like one`;
    if (users!.length === 0 && items!.length === 0) {
      throw usageError(`${context} needs a user or an item`, `${example}; ${other}`);
    }
    const userArguments = [...users!, ...ratings, ...excludeKnown];
    if (items!.length > 0 && userArguments.length > 0) {
      throw usageError('--item stands without --user, --ratings and --exclude-known', other);
    }
    // `parseInputOptions` would take --user and --item for column names, as in `train`, so they are removed.
    const { user: _, item: __, ...inputFlags } = given;
    const job = {
      command: 'recommend',
      modelDirectory,
      users: users!,
      items: items!,
      ratings,
      data: excludeKnown,
      top: topK,
      leastRatings,
      out,
      json,
      input: parseInputOptions(inputFlags),
      ...resolveResources(given),
    } as const;
    const files = ['format', 'delimiter', 'header'];
    const hasNone = ratings.length + excludeKnown.length === 0;
    const reason = 'without --ratings and --exclude-known';
    return createJobRequest(given, job, hasNone ? listNoEffectWarnings(given, files, reason) : []);
  },
});
