// The help texts, formatted for the width of the terminal. Parser and help use the same tables of options.
import { exitCodeOf } from '../../../base/errors.ts';
import { isProgramPath } from '../../../base/program-path.ts';
import { hanging, linesOf, listText, textsBegin, widthMax, wrapped } from '../results/aligned.ts';
import type { Meaning } from '../results/aligned.ts';
import { rangeText } from '../../../models/core/check-option.ts';
import type { Command, HelpTopic } from './command.ts';
import { commands, groupsOf } from './commands.ts';
import { errorMeanings } from './error-meanings.ts';
import { commonOptions, type CommandOption, type OptionGroup } from './option.ts';
import type { ModelInfo } from './request.ts';
import { ofTraining, train } from './train.ts';

/** Maximum length of a list of choices beside an option's name. A longer list follows the option's help text. */
const choicesMax = 45;

const areLong = (choices: readonly string[]) => choices.join('|').length > choicesMax;

const integerText = { none: 'N', auto: 'N|auto', share: 'N|P%' } as const;

/** An option with its value: `--trees N`. */
export function spelling(option: CommandOption): string {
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
      return `${long} ${areLong(choices) ? (placeholder ?? 'NAME') : choices.join('|')}`;
    case 'text':
    case 'number':
    case 'integer':
      return `${long} ${placeholder ?? (type === 'integer' ? integerText[option.or ?? 'none'] : 'X')}`;
  }
}

/** The default as a text; undefined without one. */
export function defaultOf(option: CommandOption): string | undefined {
  const { defaultText, type } = option;
  if (defaultText !== undefined) return defaultText;
  if (option.default === undefined || option.default === false) return undefined;
  if (type === 'boolean') return 'yes';
  const { default: usual } = option;
  const isSmall = typeof usual === 'number' && usual > 0 && usual < 1e-4;
  return isSmall ? usual.toExponential() : String(usual);
}

/** Adapts a common training option (--passes, --tolerance) to a model's own help text and default. */
export function optionOf(model: ModelInfo, option: CommandOption): CommandOption {
  const { defaultPasses, tolerance } = model;
  if (option.name === 'passes') return { ...option, defaultText: String(defaultPasses) };
  if (option.name !== 'tolerance' || tolerance === undefined) return option;
  return { name: option.name, ...tolerance };
}

/** An option's help entry, with its default. `ruled`: also show its valid range. */
function optionMeaning(option: CommandOption, ruled: boolean): Meaning {
  const { type, minimum, maximum, choices = [] } = option;
  const numeric = type === 'number' || type === 'integer';
  const usual = defaultOf(option);
  const facts = [
    ...(ruled && numeric && (minimum ?? maximum) !== undefined ? [rangeText(option)] : []),
    ...(type === 'choice' && areLong(choices) ? [choices.join(', ')] : []),
    ...(usual === undefined ? [] : [`default: ${usual}`]),
  ];
  return [spelling(option), option.help + (facts.length > 0 ? ` (${facts.join('; ')})` : '')];
}

const dataText =
  'FILE is one or more files, compressed or not: tables (CSV, Excel, Parquet, JSON), libsvm, Matrix ' +
  'Market, ratings, idx (images, then labels), or a folder of images with a subfolder for each class. ' +
  'Texts are a folder of files, a file of lines, a column of a table, or counts of words (libsvm, ' +
  'lda-c, UCI bag of words, Matrix Market). The format is detected; --format overrides it.';

const narrowest = 60;
const allOptions = 'All options: ';
const common: OptionGroup = { title: 'Options of all commands', options: commonOptions };

/** A section of a help page: a title, and a list below it. */
type Section = {
  readonly title?: string;
  readonly list: readonly Meaning[];
  readonly note?: string;
};

/** Formats the sections of one page, with all descriptions aligned in the same column. */
function sectionsText(sections: readonly Section[], width: number): string {
  const names = sections.flatMap(({ list }) => list.map(([name]) => name));
  const at = textsBegin(names);
  return sections
    .filter(({ list }) => list.length > 0)
    .map(({ title, list, note }) => {
      const below = note === undefined ? '' : `\n${wrapped(note, width)}\n`;
      return `\n${title === undefined ? '' : `${title}\n`}${listText(list, width, at)}${below}`;
    })
    .join('');
}

const groupsText = (groups: readonly OptionGroup[], width: number) =>
  sectionsText(
    groups.map(({ options, ...group }) => {
      return { ...group, list: options.map((option) => optionMeaning(option, true)) };
    }),
    width,
  );

const paragraphs = (texts: readonly string[], width: number) =>
  texts.map((text) => `\n${wrapped(text, width)}\n`).join('');

function usageText(lines: readonly string[], width: number): string {
  const [first, ...others] = lines.map((line, i) => {
    return hanging(i === 0 ? 'Usage: ' : '       ', `perpetuum ${line}`, width);
  });
  return `\n${[first, ...others].join('\n')}\n`;
}

/** Commands as they are typed; long ones continue on the next line. */
function examplesText(examples: readonly string[], width: number): string {
  if (examples.length === 0) return '';
  const typed = examples.map((line) => linesOf(`perpetuum ${line}`, width - 6).join(' \\\n    '));
  const title = examples.length === 1 ? 'Example' : 'Examples';
  return `\n${title}\n${typed.map((line) => `  ${line}\n`).join('')}`;
}

const purposes = {
  column: 'Fill in a column of a table',
  patterns: 'Find what is alike in a table',
  media: 'Ratings, texts, images',
} as const;

/** Models grouped by purpose. */
function modelSections(models: readonly ModelInfo[]): readonly Section[] {
  return Object.entries(purposes).map(([purpose, title]) => {
    const own = models.filter((model) => (model.purpose ?? 'column') === purpose);
    return { title, list: own.map(({ name, summary }) => [name, summary] as const) };
  });
}

const journeys: readonly Section[] = [
  {
    title: 'From a file to predictions',
    list: [
      ['inspect FILE', 'how will it be read?'],
      ['train MODEL FILE', 'learn from it; the model auto tries several'],
      ['evaluate MODELDIR FILE', 'how good is it on other rows?'],
      ['explain MODELDIR', 'what decides?'],
      ['predict MODELDIR FILE', 'apply it to new rows'],
    ],
  },
  {
    title: 'Ratings and texts',
    list: [
      ['recommend MODELDIR', 'what would a user like?'],
      ['topics MODELDIR', 'what are the texts about?'],
    ],
  },
  {
    title: 'Also',
    list: [
      ['models, doctor, demo', 'choose a model, check this machine, try it'],
      ['status, why', 'see what runs here, and what it waits for'],
      ['view, diff, rerun', 'look at runs, compare them, repeat them'],
      ['launch', 'train on several hosts'],
      ['new, kernel, profile', 'write an algorithm of your own, make it fast'],
      ['convert', 'take models to other programs, or from them'],
      ['report, simulate, replay', 'research: what the papers claim, tried here'],
    ],
  },
];

const exitCodes: readonly Meaning[] = [
  ['0', 'done'],
  ...(Object.keys(errorMeanings) as (keyof typeof errorMeanings)[]).map((code): Meaning => [
    `${exitCodeOf(code)} ${code}`,
    errorMeanings[code].when,
  ]),
  ['128 + n', 'signal n'],
];

/** All commands as they are typed, with their descriptions. */
export const everyCommand: readonly Meaning[] = commands.map(({ name, usage, summary }) => [
  (usage[0] ?? name).replace(' [options]', ''),
  summary,
]);

function overview({ models, all }: HelpTopic, width: number): string {
  const everything = [
    sectionsText([{ title: 'Commands', list: everyCommand }], width),
    sectionsText(modelSections(models), width),
    groupsText([common], width),
    sectionsText([{ title: 'Exit codes', list: exitCodes }], width),
  ];
  return [
    'perpetuum: machine learning for tables, ratings and texts\n',
    usageText(['COMMAND …'], width),
    ...(all ? everything : [sectionsText(journeys, width)]),
    examplesText(['train auto customers.csv --label churned --out churn'], width),
    `\n${wrapped('perpetuum COMMAND --help says more, --help all everything.', width)}\n`,
  ].join('');
}

function trainHelp({ models, all }: HelpTopic, width: number): string {
  const own = all
    ? 'MODEL may be a program of your own: a .js or .mjs module that exports `program`, with options of its ' +
      'own as --set NAME=VALUE.'
    : 'MODEL may be a program of your own: perpetuum new FOLDER begins one.';
  const more = 'More: perpetuum train MODEL --help, perpetuum train --help all';
  return [
    'perpetuum train: learns from a file\n',
    usageText(['train MODEL FILE… [options]'], width),
    sectionsText(
      [...modelSections(models), { list: all ? [] : meaningsOf(train.everyday) }],
      width,
    ),
    paragraphs(all ? [own, dataText] : [own], width),
    all ? groupsText([...groupsOf(train), common], width) : `${wrapped(more, width)}\n`,
  ].join('');
}

/** Help entries for the named options, in the order of `names`. */
function meaningsOf(
  names: readonly string[] = [],
  options: readonly CommandOption[] = ofTraining,
): readonly Meaning[] {
  return names.flatMap((name) => {
    const option = options.find((each) => each.name === name);
    return option === undefined ? [] : [optionMeaning(option, false)];
  });
}

/** The common options for a model's kind of data and evaluation. */
function everydayOf({ input = 'samples', labels, purpose }: ModelInfo): readonly string[] {
  if (input === 'ratings') return ['user', 'item', 'rating', 'out', 'test'];
  if (input === 'corpus') return ['text-column', 'date-column', 'stop-words', 'out', 'test'];
  if (purpose === 'media') return ['image-size', 'out', 'test'];
  return labels === 'none' ? ['drop', 'out', 'test'] : ['label', 'drop', 'out', 'test', 'group'];
}

/** An example command, with a file of the kind that the model reads. */
function exampleOf({ name, input = 'samples', labels, purpose }: ModelInfo): string {
  if (input === 'ratings') return `train ${name} ratings.csv --out taste`;
  if (input === 'corpus') return `train ${name} speeches.csv --out speeches`;
  if (purpose === 'media') return `train ${name} photos --out photos-model`;
  if (labels === 'none') return `train ${name} customers.csv --out customers`;
  if (labels === 'number') return `train ${name} flats.csv --label price --out prices`;
  return isProgramPath(name)
    ? `train ${name} data.csv --out model`
    : `train ${name} customers.csv --label churned --out churn`;
}

function formulaText(formula: string, width: number): string {
  const lines = formula.split('\n').map((line) => hanging('  ', line, width));
  return `\nObjective\n${lines.join('\n')}\n`;
}

function modelHelp(model: ModelInfo, all: boolean, width: number): string {
  const { name, summary, formula, options, everyday } = model;
  const taken = new Set(options.map((option) => option.name));
  const others = groupsOf(train).map((group) => {
    return {
      ...group,
      options: group.options
        .filter((each) => !taken.has(each.name))
        .map((each) => optionOf(model, each)),
    };
  });
  const known = [...options, ...others.flatMap((group) => group.options)];
  const first = everydayOf(model).filter((each) => !taken.has(each));
  const lists = [first, everyday ?? options.map((option) => option.name)];
  return [
    `${hanging('', `perpetuum train ${name}: ${summary}`, width)}\n`,
    usageText([`train ${name} FILE… [options]`], width),
    all && formula !== undefined ? formulaText(formula, width) : '',
    all
      ? groupsText([{ title: 'The model', options }, ...others, common], width)
      : sectionsText(
          lists.map((names) => ({ list: meaningsOf(names, known) })),
          width,
        ),
    examplesText([exampleOf(model)], width),
    all ? '' : `\n${allOptions}perpetuum train ${name} --help all\n`,
  ].join('');
}

function commandHelp(command: Command, all: boolean, width: number): string {
  const { name, summary, usage, about = [], everyday, notes = [], examples = [] } = command;
  const groups = groupsOf(command);
  const known = groups.flatMap(({ options }) => options);
  const isWhole = all || everyday === undefined;
  const readsData = groups.length > 1;
  return [
    `${hanging('', `perpetuum ${name}: ${summary}`, width)}\n`,
    usageText(usage, width),
    paragraphs(all && readsData ? [...about, dataText] : about, width),
    isWhole
      ? groupsText([...groups, common], width)
      : sectionsText([{ list: meaningsOf(everyday, known) }], width),
    paragraphs(notes, width),
    examplesText(examples, width),
    isWhole ? '' : `\n${allOptions}perpetuum ${name} --help all\n`,
  ].join('');
}

export function helpText(topic: HelpTopic, columns: number): string {
  const { command, model, all } = topic;
  const width = Math.min(Math.max(columns, narrowest), widthMax);
  if (model) return modelHelp(model, all, width);
  if (command === undefined) return overview(topic, width);
  return command === train ? trainHelp(topic, width) : commandHelp(command, all, width);
}

export function modelsText(models: readonly ModelInfo[], columns: number): string {
  const width = Math.min(Math.max(columns, narrowest), widthMax);
  const more = 'perpetuum train MODEL --help says how.';
  return `${sectionsText(modelSections(models), width).trimStart()}\n${more}\n`;
}
