// perpetuum topics: the topics of a saved model.
import { choice, integer, text } from '../../../models/core/options/options.ts';
import { defineCommand, listNoEffectWarnings, createJobRequest } from './command.ts';
import {
  warnOfUnusedInput,
  inputGroups,
  parseInputOptions,
  splitModelArgument,
  listExplicitInput,
} from './input.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { deadline } from './train-options.ts';

export const topics = defineCommand({
  name: 'topics',
  summary: 'shows the topics of a saved model',
  usage: ['topics MODELDIR [FILE…] [options]'],
  about: [
    'MODELDIR is a model saved by perpetuum train lda --out, or by medlda. FILE is the ' +
      'training corpus, which is needed for document titles and dates.',
  ],
  everyday: ['by', 'words', 'show', 'topic', 'page', 'title', 'json'],
  examples: [
    'topics model --by lift --show 50',
    'topics model speeches.csv --topic 7',
    'topics model speeches.csv --page topics.html',
  ],
  options: {
    coherence: switchFlag('compute topic coherence (NPMI); needs FILE'),
    by: choice(
      'word ranking; weight: most frequent; lift: most distinctive; relevance: a mix of both',
      ['relevance', 'weight', 'lift'],
    ),
    words: integer('number of words per topic', { default: 12, min: 1, max: 1000 }),
    show: integer('number of topics, largest first', { default: 20, min: 1, max: 100_000 }),
    topic: integer('details of one topic: word scores, nearest topics, representative documents', {
      min: 0,
      defaultText: 'all',
    }),
    page: text('write an interactive HTML topic browser', { placeholder: 'FILE' }),
    title: { ...text('page title', { placeholder: 'TEXT' }), default: 'Topics' },
    deadline,
    json: switchFlag('one JSON line per topic: words, nearest topics, representative documents'),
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
