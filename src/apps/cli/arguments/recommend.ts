// perpetuum recommend: the top items for a user, or the items most similar to an item.
import { parseOutputName, tableFormats } from '../../../base/files/output-formats.ts';
import { limits } from '../../../base/limits.ts';
import { choice, dataDependent, integer, text } from '../../../models/core/options/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import { fileOptions } from '../../../jobs/options/input-options.ts';
import { parseInputOptions, pickProgram, resolveResources, splitModelArgument } from './input.ts';
import { switchFlag, repeatable } from '../../../jobs/options/option.ts';
import { checkRaw, chooseOutputFormat, listExtensionWarnings, rawOption } from './output-format.ts';
import { deadline, memory, threads, program } from './train-options.ts';
import { usageError } from './values.ts';

/** Number of items that are recommended to a user. */
export const top = integer('number of items per user', {
  default: 10,
  min: 1,
  max: limits.recommendedMax,
});

/** Options for reading the files of --exclude-known and --ratings. */
const { format, delimiter, header, encoding, tidy } = fileOptions;

export const recommend = defineCommand({
  name: 'recommend',
  summary: 'recommends items with a model of ratings',
  usage: [
    'recommend MODELDIR --user ID [options]',
    'recommend MODELDIR --users FILE [options]',
    'recommend MODELDIR --all-users [options]',
    'recommend MODELDIR --item ID [options]',
  ],
  about: [
    'MODELDIR is a model saved by perpetuum train mf --out, or by a custom algorithm of ratings. ' +
      'Prints the items that each user is most likely to choose and to like. Unknown users get ' +
      'the best items for an average user. Write an ID that starts with a dash as --user=-ID. ' +
      '--ratings folds in the ratings of new users; --item lists similar items.',
  ],
  everyday: [
    'user',
    'users',
    'all-users',
    'item',
    'ratings',
    'top',
    'exclude-known',
    'exclude',
    'filter',
    'min-ratings',
    'out',
    'json',
  ],
  examples: [
    'train mf ratings.csv --out model',
    'recommend model --user alice --top 10 --exclude-known ratings.csv',
    'recommend model --all-users --exclude-known ratings.csv --json --out top.jsonl',
    'recommend model --user newcomer --ratings newcomer.csv',
  ],
  options: {
    user: repeatable(text('user to recommend items to; repeatable', { placeholder: 'ID' })),
    users: text('file of users: one ID per line, or a table with a user column', {
      placeholder: 'FILE',
    }),
    allUsers: switchFlag('all users in the training set'),
    item: repeatable(
      text('instead of --user: list items similar to this one; repeatable', { placeholder: 'ID' }),
    ),
    ratings: repeatable(
      text('ratings by these users, who can be new; repeatable', { placeholder: 'DATA' }),
    ),
    top,
    excludeKnown: repeatable(
      text('exclude items that the user rated in this file; repeatable', { placeholder: 'DATA' }),
    ),
    exclude: repeatable(text('item to leave out of every list; repeatable', { placeholder: 'ID' })),
    filter: text(
      'list only the items in this file: one ID per line, or a table with an item column',
      { placeholder: 'FILE' },
    ),
    minRatings: integer('exclude items with fewer ratings in the training set', {
      default: 1,
      min: 1,
    }),
    out: text(
      'output file, or FOLDER/ for parts; .csv, .jsonl, .parquet, .arrow and .gz set its format',
      { placeholder: 'FILE', defaultText: 'stdout' },
    ),
    as: dataDependent(choice('write a table with one row per item', tableFormats), 'plain text'),
    raw: rawOption,
    program,
    threads,
    memory,
    deadline,
    json: switchFlag('one JSON line per item'),
    format,
    delimiter,
    header,
    encoding,
    tidy,
  },
  read({ words, options, given, context }) {
    const { modelDirectory, data } = splitModelArgument(words, context, { by: 'train mf' });
    const [extra] = data;
    const example = `write ${context} MODELDIR --user ID`;
    if (extra !== undefined)
      throw usageError(`${context} takes one MODELDIR, got "${extra}"`, example);
    const { ratings, excludeKnown, minRatings: leastRatings, out, json, top: topK } = options;
    const [users, items] = [options.user, options.item].map((ids) => [...new Set(ids)]);
    const other = `${context} MODELDIR --item ID lists similar items`;
    const { users: usersFile, allUsers } = options;
    const hasNamedUsers = users!.length > 0 || usersFile !== undefined;
    if (!hasNamedUsers && !allUsers && items!.length === 0) {
      const remedy = `${example}, --users FILE or --all-users; ${other}`;
      throw usageError(`${context} needs a user or an item`, remedy);
    }
    if (hasNamedUsers && allUsers) {
      throw usageError(
        '--all-users cannot be combined with --user or --users',
        'remove one of them',
      );
    }
    if (items!.length > 0 && (allUsers || usersFile !== undefined)) {
      throw usageError('--item cannot be combined with --users or --all-users', other);
    }
    if (items!.length > 0 && users!.length + ratings.length + excludeKnown.length > 0) {
      throw usageError(
        '--item cannot be combined with --user, --ratings or --exclude-known',
        other,
      );
    }
    // `parseInputOptions` would take --user and --item for column names, as in `train`, so they are removed.
    const { user: _, item: __, ...inputFlags } = given;
    const as = chooseOutputFormat(options) ?? (json ? undefined : parseOutputName(out).format);
    checkRaw(options.raw, as);
    const job = {
      command: 'recommend',
      modelDirectory,
      ...pickProgram(given),
      users: users!,
      ...(usersFile !== undefined && { usersFile }),
      ...(allUsers && { allUsers }),
      items: items!,
      ...(options.exclude.length > 0 && { exclude: options.exclude }),
      ...(options.filter !== undefined && { filterFile: options.filter }),
      ratings,
      data: excludeKnown,
      top: topK,
      leastRatings,
      out,
      json,
      ...(as && { as, raw: options.raw }),
      input: parseInputOptions(inputFlags),
      ...resolveResources(given),
    } as const;
    const files = [
      'format',
      'delimiter',
      'header',
      'tidy',
      ...((usersFile ?? options.filter) ? [] : ['encoding']),
    ];
    const hasNone = ratings.length + excludeKnown.length === 0;
    const reason = 'without --ratings and --exclude-known';
    const ignored = hasNone ? listNoEffectWarnings(given, files, reason) : [];
    return createJobRequest(given, job, [...ignored, ...listExtensionWarnings(out)]);
  },
});
