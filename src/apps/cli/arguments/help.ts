// The help texts, formatted for the width of the terminal. Parser and help use the same tables of options.
import { kebabCase } from '../../../base/name-case.ts';
import { exitCodeOf } from '../../../base/errors.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import {
  wrapHanging,
  wrapLine,
  formatDefinitions,
  computeListIndent,
  widthMax,
  wrapText,
} from '../results/text-layout.ts';
import type { Definition } from '../results/text-layout.ts';
import { describeRange } from '../../../models/core/options/check-option.ts';
import type { Command, HelpTopic } from './command.ts';
import { commands, listOptionGroups } from './commands.ts';
import { errorMeanings } from './error-meanings.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import { commonOptions, type OptionGroup } from './option.ts';
import type { ModelInfo } from './request.ts';
import { generalTrainOptions, train } from './train.ts';

/** Maximum length of a list of choices beside an option's name. A longer list follows the option's help text. */
const choicesMax = 45;

const isLongList = (choices: readonly string[]) => choices.join('|').length > choicesMax;

const integerPlaceholders = { none: 'N', auto: 'N|auto', share: 'N|P%' } as const;

/** An option with its value: `--n-estimators N`. */
export function formatOptionSyntax(option: CommandOption): string {
  const { name, type, short, placeholder, choices = [] } = option;
  const long = `${short === undefined ? '' : `-${short}, `}--${name}`;
  switch (type) {
    case 'switch':
      return long;
    case 'boolean':
      // `--no-…` is left out if the option is always off by default.
      return option.default === false && option.defaultText === undefined
        ? long
        : `${long}, --no-${name}`;
    case 'choice':
      return `${long} ${isLongList(choices) ? (placeholder ?? 'NAME') : choices.join('|')}`;
    case 'text':
    case 'number':
    case 'integer':
      return `${long} ${placeholder ?? (type === 'integer' ? integerPlaceholders[option.or ?? 'none'] : 'X')}`;
  }
}

/** The default as a text; undefined without one. */
export function formatDefault(option: CommandOption): string | undefined {
  const { defaultText, type } = option;
  if (defaultText !== undefined) return defaultText;
  if (option.default === undefined || option.default === false) return undefined;
  if (type === 'boolean') return 'yes';
  const { default: defaultValue } = option;
  const isSmall = typeof defaultValue === 'number' && defaultValue > 0 && defaultValue < 1e-4;
  return isSmall ? defaultValue.toExponential() : String(defaultValue);
}

/** Adapts a common training option (--max-iter, --tol) to a model's own help text and default. */
export function specializeOption(model: ModelInfo, option: CommandOption): CommandOption {
  const { defaultMaxIter, tol } = model;
  if (option.name === 'max-iter') return { ...option, defaultText: String(defaultMaxIter) };
  if (option.name !== 'tol' || tol === undefined) return option;
  return { name: option.name, ...tol };
}

/** The other names of an option, as a note. */
export function describeAliases({ aliases }: CommandOption): readonly string[] {
  const flags = Object.entries(aliases ?? {}).flatMap(([name, { isLibraryOnly }]) =>
    isLibraryOnly ? [] : `--${kebabCase(name)}`,
  );
  return flags.length === 0 ? [] : [`also ${flags.join(', ')}`];
}

/** An option's help entry, with its default. `showRange`: also show its valid range. */
function describeOption(option: CommandOption, showRange: boolean): Definition {
  const { type, minimum, maximum, choices = [] } = option;
  const numeric = type === 'number' || type === 'integer';
  const defaultValue = formatDefault(option);
  const details = [
    ...(showRange && numeric && (minimum ?? maximum) !== undefined ? [describeRange(option)] : []),
    ...(type === 'choice' && isLongList(choices) ? [choices.join(', ')] : []),
    ...(defaultValue === undefined ? [] : [`default: ${defaultValue}`]),
    ...describeAliases(option),
  ];
  return [
    formatOptionSyntax(option),
    option.help + (details.length > 0 ? ` (${details.join('; ')})` : ''),
  ];
}

const dataText =
  'FILE is one or more files, optionally compressed: tables (CSV, Excel, Parquet, Arrow, JSON), ' +
  'libsvm, Matrix Market, ratings, idx (images, then labels), or an image folder with one ' +
  'subfolder per class. Text is a folder of files, one document per line, a table column, ' +
  'or word counts (libsvm, lda-c, UCI bag of words, Matrix Market). The format is detected; ' +
  '--format overrides it.';

const widthMin = 60;
const allOptions = 'All options: ';
const common: OptionGroup = { title: 'Global options', options: commonOptions };

/** A section of a help page: a title, and a list below it. */
type Section = {
  readonly title?: string;
  readonly list: readonly Definition[];
  readonly note?: string;
};

/** Formats the sections of one page, with all descriptions aligned in the same column. */
function formatSections(sections: readonly Section[], width: number): string {
  const names = sections.flatMap(({ list }) => list.map(([name]) => name));
  const indent = computeListIndent(names);
  return sections
    .filter(({ list }) => list.length > 0)
    .map(({ title, list, note }) => {
      const below = note === undefined ? '' : `\n${wrapText(note, width)}\n`;
      return `\n${title === undefined ? '' : `${title}\n`}${formatDefinitions(list, width, indent)}${below}`;
    })
    .join('');
}

const formatGroups = (groups: readonly OptionGroup[], width: number) =>
  formatSections(
    groups.map(({ options, ...group }) => {
      return { ...group, list: options.map((option) => describeOption(option, true)) };
    }),
    width,
  );

const formatParagraphs = (texts: readonly string[], width: number) =>
  texts.map((text) => `\n${wrapText(text, width)}\n`).join('');

function formatUsage(lines: readonly string[], width: number): string {
  const [first, ...others] = lines.map((line, i) => {
    return wrapHanging(i === 0 ? 'Usage: ' : '       ', `perpetuum ${line}`, width);
  });
  return `\n${[first, ...others].join('\n')}\n`;
}

/** Commands as they are typed; long ones continue on the next line. */
function formatExamples(examples: readonly string[], width: number): string {
  if (examples.length === 0) return '';
  const wrappedLines = examples.map((line) =>
    wrapLine(`perpetuum ${line}`, width - 6).join(' \\\n    '),
  );
  const title = examples.length === 1 ? 'Example' : 'Examples';
  return `\n${title}\n${wrappedLines.map((line) => `  ${line}\n`).join('')}`;
}

const purposes = {
  column: 'Classification and regression',
  patterns: 'Clustering, dimensionality reduction and anomalies',
  media: 'Recommendation, text and images',
} as const;

/** Models of each purpose that the basic help describes, so that it fits on one screen. */
const commonModels = 7;

/** Models grouped by purpose. After the first `described`, only their names follow. */
function modelSections(models: readonly ModelInfo[], described = Infinity): readonly Section[] {
  return Object.entries(purposes).map(([purpose, title]) => {
    const matching = models.filter((model) => (model.purpose ?? 'column') === purpose);
    const list = matching.slice(0, described).map(({ name, summary }) => [name, summary] as const);
    const others = matching.slice(described).map(({ name }) => name);
    return {
      title,
      list: others.length > 0 ? [...list, ['and', others.join(', ')] as const] : list,
    };
  });
}

const workflows: readonly Section[] = [
  {
    title: 'Training and prediction',
    list: [
      ['inspect FILE', 'preview column types and preprocessing'],
      ['train MODEL FILE', 'train a model; auto selects one for you'],
      ['evaluate MODELDIR FILE', 'score a model on a test set'],
      ['explain MODELDIR', 'feature importance and SHAP values'],
      ['predict MODELDIR FILE', 'predict new rows'],
    ],
  },
  {
    title: 'Recommendations, topics and embeddings',
    list: [
      ['recommend MODELDIR', 'top items for a user'],
      ['topics MODELDIR', 'top words of each topic'],
      ['map FILE', 'clusters and a map of vectors'],
    ],
  },
  {
    title: 'Also',
    list: [
      ['models, doctor, demo', 'list models, check this machine, run a demo'],
      ['status, why', 'list runs, and show their bottlenecks'],
      ['view, diff, rerun', 'inspect, compare and reproduce logged runs'],
      ['launch', 'distributed training on several hosts'],
      ['new, kernel, profile', 'write, compile and profile a custom algorithm'],
      ['convert', 'export and import models'],
      ['report, simulate, replay', "research: reproduce the papers' results"],
    ],
  },
];

const exitCodes: readonly Definition[] = [
  ['0', 'done'],
  ...(Object.keys(errorMeanings) as (keyof typeof errorMeanings)[]).map((code): Definition => [
    `${exitCodeOf(code)} ${code}`,
    errorMeanings[code].when,
  ]),
  ['128 + n', 'signal n'],
];

/** All commands as they are typed, with their descriptions. */
export const commandEntries: readonly Definition[] = commands.map(({ name, usage, summary }) => [
  (usage[0] ?? name).replace(' [options]', ''),
  summary,
]);

function formatOverview({ models, all }: HelpTopic, width: number): string {
  const everything = [
    formatSections([{ title: 'Commands', list: commandEntries }], width),
    formatSections(modelSections(models), width),
    formatGroups([common], width),
    formatSections([{ title: 'Exit codes', list: exitCodes }], width),
  ];
  return [
    'perpetuum: multicore and distributed machine learning\n',
    formatUsage(['COMMAND …'], width),
    ...(all ? everything : [formatSections(workflows, width)]),
    formatExamples(['train auto customers.csv --label churned --out churn'], width),
    `\n${wrapText('More: perpetuum COMMAND --help, or --help all for every option.', width)}\n`,
  ].join('');
}

function formatTrainHelp({ models, all }: HelpTopic, width: number): string {
  const programNote = all
    ? 'MODEL can be a custom algorithm: a .js or .mjs module that exports `program`. Pass its ' +
      'options as --set NAME=VALUE.'
    : 'MODEL can be a custom algorithm: perpetuum new FOLDER creates one.';
  const more = 'More: perpetuum train MODEL --help, perpetuum train --help all';
  return [
    'perpetuum train: trains a model\n',
    formatUsage(['train MODEL FILE… [options]'], width),
    formatSections(
      [
        ...modelSections(models, all ? Infinity : commonModels),
        { list: all ? [] : describeOptions(train.everyday) },
      ],
      width,
    ),
    formatParagraphs(all ? [programNote, dataText] : [programNote], width),
    all ? formatGroups([...listOptionGroups(train), common], width) : `${wrapText(more, width)}\n`,
  ].join('');
}

/** Help entries for the named options, in the order of `names`. */
function describeOptions(
  names: readonly string[] = [],
  options: readonly CommandOption[] = generalTrainOptions,
): readonly Definition[] {
  return names.flatMap((name) => {
    const option = options.find((each) => each.name === name);
    return option === undefined ? [] : [describeOption(option, false)];
  });
}

/** The common options for a model's kind of data and evaluation. */
function listBasicOptions({ input = 'samples', labels, purpose }: ModelInfo): readonly string[] {
  if (input === 'ratings') return ['user', 'item', 'rating', 'out', 'test'];
  if (input === 'corpus') return ['text-column', 'date-column', 'stop-words', 'out', 'test'];
  if (purpose === 'media') return ['image-size', 'out', 'test'];
  return labels === 'none' ? ['drop', 'out', 'test'] : ['label', 'drop', 'out', 'test', 'group'];
}

/** An example command, with a file of the kind that the model reads. */
function createExample({ name, input = 'samples', labels, purpose }: ModelInfo): string {
  if (input === 'ratings') return `train ${name} ratings.csv --out taste`;
  if (input === 'corpus') return `train ${name} speeches.csv --out speeches`;
  if (purpose === 'media') return `train ${name} photos --out photos-model`;
  if (labels === 'none') return `train ${name} customers.csv --out customers`;
  if (labels === 'number') return `train ${name} flats.csv --label price --out prices`;
  return isProgramPath(name)
    ? `train ${name} data.csv --out model`
    : `train ${name} customers.csv --label churned --out churn`;
}

function formatFormula(formula: string, width: number): string {
  const lines = formula.split('\n').map((line) => wrapHanging('  ', line, width));
  return `\nObjective\n${lines.join('\n')}\n`;
}

function formatModelHelp(model: ModelInfo, all: boolean, width: number): string {
  const { name, summary, formula, options, everyday } = model;
  const taken = new Set(options.map((option) => option.name));
  const others = listOptionGroups(train).map((group) => {
    return {
      ...group,
      options: group.options
        .filter((each) => !taken.has(each.name))
        .map((each) => specializeOption(model, each)),
    };
  });
  const available = [...options, ...others.flatMap((group) => group.options)];
  const first = listBasicOptions(model).filter((each) => !taken.has(each));
  const lists = [first, everyday ?? options.map((option) => option.name)];
  return [
    `${wrapHanging('', `perpetuum train ${name}: ${summary}`, width)}\n`,
    formatUsage([`train ${name} FILE… [options]`], width),
    all && formula !== undefined ? formatFormula(formula, width) : '',
    all
      ? formatGroups([{ title: 'Hyperparameters', options }, ...others, common], width)
      : formatSections(
          lists.map((names) => ({ list: describeOptions(names, available) })),
          width,
        ),
    formatExamples([createExample(model)], width),
    all ? '' : `\n${allOptions}perpetuum train ${name} --help all\n`,
  ].join('');
}

function formatCommandHelp(command: Command, all: boolean, width: number): string {
  const { name, summary, usage, about = [], everyday, notes = [], examples = [] } = command;
  const groups = listOptionGroups(command);
  const available = groups.flatMap(({ options }) => options);
  const showsAll = all || everyday === undefined;
  const readsData = groups.length > 1;
  return [
    `${wrapHanging('', `perpetuum ${name}: ${summary}`, width)}\n`,
    formatUsage(usage, width),
    formatParagraphs(all && readsData ? [...about, dataText] : about, width),
    showsAll
      ? formatGroups([...groups, common], width)
      : formatSections([{ list: describeOptions(everyday, available) }], width),
    formatParagraphs(notes, width),
    formatExamples(examples, width),
    showsAll ? '' : `\n${allOptions}perpetuum ${name} --help all\n`,
  ].join('');
}

export function formatHelp(topic: HelpTopic, columns: number): string {
  const { command, model, all } = topic;
  const width = Math.min(Math.max(columns, widthMin), widthMax);
  if (model) return formatModelHelp(model, all, width);
  if (command === undefined) return formatOverview(topic, width);
  return command === train ? formatTrainHelp(topic, width) : formatCommandHelp(command, all, width);
}

export function formatModelList(models: readonly ModelInfo[], columns: number): string {
  const width = Math.min(Math.max(columns, widthMin), widthMax);
  const more = 'Details: perpetuum train MODEL --help';
  return `${formatSections(modelSections(models), width).trimStart()}\n${more}\n`;
}
