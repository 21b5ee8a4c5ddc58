// The TypeScript names of command-line options, as Markdown. test/apps/api/parity.test.ts checks that the library has them.
import { declared } from './declared-options.mjs';
import { code } from './markdown.mjs';

const { camelCase, jobOptions, kebabCase, launchOptions } = declared;

/** Options of models that have a note in place of their name. */
const notes = {
  task: 'set by the class',
  validation: '`evalSet` of `fit`',
  page: 'only in `train()`',
  title: 'only in `train()`',
};

/** The name of a model's option in its classes. */
export const nameInClass = (flag) => notes[flag] ?? code(camelCase(flag));

/** Keys of `train()` that the tables in src/jobs/options do not declare. */
const undeclaredKeys = {
  train: { search: ['search.space'], set: ['options'], test: ['testSize'] },
  launch: { local: ['hosts'], host: ['hosts'], hosts: ['hosts'] },
};

const launchFlags = new Set(Object.keys(launchOptions).map(kebabCase));

/** True if `train()` is the counterpart of this command. */
export const hasTrainKeys = (command) => command in undeclaredKeys;

/** The keys in `train()` of a command's option; empty if it has none. */
export function nameInTrain(command, flag) {
  // --label of launch is a Kubernetes label.
  const isDeclared = command === 'train' || launchFlags.has(flag);
  const keys = jobOptions.flatMap(({ name, key }) => (isDeclared && name === flag ? key : []));
  return [...keys, ...(undeclaredKeys[command][flag] ?? [])].map(code).join(', ');
}

const splitCells = (line) => line.split(/(?<!\\)\|/).map((cell) => cell.trim());

/** Checks the tables of a text that have the columns `option` and `TypeScript`. Returns a line for each wrong name. */
export function findWrongNames(text) {
  return (text.match(/(?:^\|.*\n)+/gm) ?? []).flatMap((table) => {
    const [header, , ...rows] = table.trimEnd().split('\n').map(splitCells);
    const [flagAt, nameAt] = [header.indexOf('option'), header.indexOf('TypeScript')];
    if (flagAt < 0 || nameAt < 0) return [];
    return rows.flatMap((cells) => {
      const [, flag] = /`--(?:no-)?([\w-]+)/.exec(cells[flagAt]) ?? [];
      const [, name] = /`([\w.]+)/.exec(cells[nameAt]) ?? [];
      if (flag === undefined) return [];
      const isRight = [nameInClass(flag), nameInTrain('train', flag)].includes(code(name));
      return isRight ? [] : `--${flag} is not ${name} in TypeScript`;
    });
  });
}
