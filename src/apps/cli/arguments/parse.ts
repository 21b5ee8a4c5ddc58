// Converts the command line to a Request, which configures all later steps, and validates it once.
import { didYouMean } from '../../../base/suggest.ts';
import type { Command, Request } from './command.ts';
import { commandNames, commands, listOptionGroups } from './commands.ts';
import { commonOptions, isOption } from './option.ts';
import type { ModelInfo } from './request.ts';
import { suggestForFile } from './train.ts';
import { readArguments, usageError, type Grammar } from './values.ts';

const overview = 'perpetuum --help lists the commands';

/** The command, and all other arguments in their order. @throws ERR_CONFIG without a command */
function splitCommand(argv: readonly string[]): { command: Command; args: readonly string[] } {
  const index = argv.findIndex((argument) => !isOption(argument));
  const before = index < 0 ? argv : argv.slice(0, index);
  const unknownHint = 'options follow the command: perpetuum train MODEL DATA --threads 2';
  readArguments(before, { options: commonOptions, context: 'perpetuum', unknownHint });
  const word = argv[index];
  if (word === undefined) {
    throw usageError('no command given', `try perpetuum demo\n${overview}`);
  }
  const command = commands.find(({ name }) => name === word);
  if (command) return { command, args: [...before, ...argv.slice(index + 1)] };
  throw usageError(
    `unknown command "${word}"${didYouMean(word, commandNames)}`,
    `${suggestForFile(word)}${overview}`,
  );
}

const createGrammar = (command: Command): Grammar => ({
  options: [...listOptionGroups(command).flatMap(({ options }) => options), ...commonOptions],
  context: `perpetuum ${command.name}`,
  help: command.everyday === undefined ? '--help' : '--help all',
});

/** --help anywhere takes precedence over all errors; `all` after it shows all options. */
function parseHelp(argv: readonly string[], models: readonly ModelInfo[]): Request | undefined {
  const end = argv.indexOf('--');
  const line = end < 0 ? argv : argv.slice(0, end);
  const index = line.findIndex((argument) => argument === '--help' || argument === '-h');
  const all = index >= 0 && line[index + 1] === 'all';
  const words = line.filter((argument, i) => !isOption(argument) && !(all && i === index + 1));
  if (index < 0 && words[0] !== 'help') return undefined;
  const [word, ...rest] = words[0] === 'help' ? words.slice(1) : words;
  if (word === undefined) return { kind: 'help', topic: { models, all } };
  const { command } = splitCommand([word]);
  // An option's value may stand before MODEL, so any word that is a model's name counts as MODEL.
  const model =
    command.name === 'train' ? models.find(({ name }) => rest.includes(name)) : undefined;
  return { kind: 'help', topic: { models, command, all, ...(model && { model }) } };
}

/** @throws ERR_CONFIG for the first violated rule */
export function parseCommandLine(argv: readonly string[], models: readonly ModelInfo[]): Request {
  const help = parseHelp(argv, models);
  if (help) return help;
  const end = argv.indexOf('--');
  if (argv.slice(0, end < 0 ? undefined : end).includes('--version')) return { kind: 'version' };
  const { command, args } = splitCommand(argv);
  const grammar = createGrammar(command);
  return command.read(args, { grammar, models, parse: (line) => parseCommandLine(line, models) });
}
