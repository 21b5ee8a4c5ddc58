// The options of a user's program on the command line. Importing its module takes time. So it is imported only for
// help, for a search, for a flag that it may declare, or if its source seems to declare a reserved one.
import { readFile } from 'node:fs/promises';
import { SystemError } from '../../base/errors.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { commonOptions } from './arguments/option.ts';
import type { ModelInfo } from './arguments/request.ts';
import { generalTrainOptions, overridableOptions } from './arguments/train.ts';

const trainFlags = [...commonOptions, ...generalTrainOptions].map(({ name }) => name);

/** The options that a program cannot declare. It gets --max-iter and --tol as its `passes` and `tolerance`. */
const reserved = [
  ...trainFlags.filter((name) => !overridableOptions.includes(name)),
  'passes',
  'tolerance',
];

const needsDeclarations = (argument: string) => {
  const [, name] = /^--([^=]+)/.exec(argument) ?? [];
  return (
    name !== undefined &&
    (name === 'search' || !reserved.some((flag) => [flag, `no-${flag}`].includes(name)))
  );
};

const isHelpFlag = (argument: string) => ['--help', '-h', 'help'].includes(argument);

/** True if the program at `path` may declare an option of `train`, as in `label: { default: … }`. */
async function mayClash(path: string): Promise<boolean> {
  const text = await readFile(path, 'utf8').catch(() => '');
  return reserved.some((name) => new RegExp(`\\b${name}['"]?:\\s*\\{`).test(text));
}

/** The models that a command line may name, including the user's program if its options are needed. */
export async function listAvailableModels(
  argv: readonly string[],
  models: readonly ModelInfo[],
): Promise<readonly ModelInfo[]> {
  // If a built-in model is named, a path that looks like a program is a data file.
  const trainsOther = models.some(({ name }) => argv.includes(name));
  const path = argv.includes('train') && !trainsOther ? argv.find(isProgramPath) : undefined;
  if (path === undefined) return models;
  const needsOptions =
    argv.some(isHelpFlag) || argv.slice(argv.indexOf('train')).some(needsDeclarations);
  if (!needsOptions && !(await mayClash(path))) return models;
  const { loadUserModel } = await import('../../jobs/custom/user-program.ts');
  const program = await loadUserModel(path);
  const clash = program.options.find(({ name }) => reserved.includes(name));
  if (clash !== undefined) {
    const use = trainFlags.includes(clash.name) ? 'an option of' : 'reserved by';
    const rule = `${path}: --${clash.name} is ${use} perpetuum train`;
    throw new SystemError('ERR_CONFIG', `${rule}\nrename the option in your program`);
  }
  return [...models, { ...program, name: path }];
}
