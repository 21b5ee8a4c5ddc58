// perpetuum topics: the topics of a saved model.
import { choice, integer } from '../../../models/core/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import {
  warnOfUnusedInput,
  inputGroups,
  parseInputOptions,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { flag, text } from './option.ts';
import { deadline } from './train-options.ts';

export const topics = defineCommand({
  name: 'topics',
  summary: 'shows the topics of a saved model',
  usage: ['topics MODELDIR [FILE…] [options]'],
  about: [
    'MODELDIR is the folder that perpetuum train lda (or medlda) --out wrote. FILE is what it was ' +
      'trained on, again: only there are the names and dates of documents.',
  ],
  everyday: ['by', 'words', 'show', 'topic', 'page', 'title', 'json'],
  examples: [
    'topics model --by lift --show 50',
    'topics model speeches.csv --topic 7',
    'topics model speeches.csv --page topics.html',
  ],
  options: {
    coherence: flag('how often the words of each topic are in the same documents; needs DATA'),
    by: choice(
      'which words of a topic come first; weight: the most frequent; lift: the most typical; relevance: between the two',
      ['relevance', 'weight', 'lift'],
    ),
    words: integer('words of each topic', { default: 12, min: 1, max: 1000 }),
    show: integer('topics, the largest first', { default: 20, min: 1, max: 100_000 }),
    topic: integer('one topic: words with their scores, nearest topics, typical documents', {
      min: 0,
      defaultText: 'all',
    }),
    page: text('FILE', 'write a page that shows the topics in a browser'),
    title: { ...text('TEXT', 'heading of the page'), default: 'Topics' },
    deadline,
    json: flag('a line of JSON for each topic shown: words, nearest topics, typical documents'),
  },
  groups: inputGroups,
  read({ words, options, given, context }) {
    const { page: file, title, coherence, words: wordCount, show, topic } = options;
    // Pass --by only if it was typed. Otherwise a model that supports a single order would warn about the default.
    const by = given['by'] === undefined ? undefined : options.by;
    const model = splitModelArgument(words, context, { by: 'train lda' });
    const job = {
      command: 'topics',
      ...model,
      threads: 1,
      input: parseInputOptions(given),
      ...(model.data.length > 0 && listExplicitInput(given)),
      ask: { by, show, words: wordCount, topic, ...(coherence && { coherence }) },
      page: file === undefined ? undefined : { file, title },
    } as const;
    return createJobRequest(given, job, [
      ...(file === undefined ? listNoEffectWarnings(given, ['title'], 'without --page') : []),
      ...(topic === undefined ? [] : listNoEffectWarnings(given, ['show'], 'with --topic')),
      ...warnOfUnusedInput(given, model.data),
    ]);
  },
});
