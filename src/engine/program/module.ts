// Checks a user's module when it is loaded, before any data is read: its exports, and mistakes that would otherwise
// show late or never.
import { listRenamedFields } from '../../base/renamed-fields.ts';
import { SystemError } from '../../base/errors.ts';
import { findNearestWord } from '../../base/suggest.ts';
import type { AnyProgram, Setup } from './program.ts';

/** The functions that a program may have. The first three are required. */
const functions = [
  'tables',
  'start',
  'push',
  'buffers',
  'deltaBytes',
  'reads',
  'prefetch',
  'barrier',
  'hostLockstep',
  'stages',
  'clocks',
  'passClocks',
  'pieces',
  'local',
  'checkpoint',
  'canRepartition',
  'scratchBytes',
  'startSchedule',
  'schedule',
  'pull',
  'pipeline',
  'conflict',
];
/** Properties that make a program a model. They take effect only through `defineProgram`. */
const modelKeys = ['labels', 'options', 'maxIter', 'predict'];
const knownKeys = [
  ...functions,
  ...modelKeys,
  'name',
  'canStopEarly',
  'canResetLocal',
  'foldsEachPush',
  'exactPrefetch',
  'sharded',
  'summedBuffer',
  'scorer',
  'recommender',
  'reader',
  'model',
];
const inputs = ['samples', 'ratings', 'corpus'];

type Exports = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Exports => typeof value === 'object' && value !== null;

function isPromise(value: unknown): boolean {
  return isObject(value) && typeof value['then'] === 'function';
}

/** Returns `async` or `a generator` for such functions, and undefined for a plain function. */
function describeFunctionKind(value: unknown): string | undefined {
  const kind = Object.prototype.toString.call(value);
  if (kind === '[object AsyncFunction]') return 'async';
  return /Generator/.test(kind) ? 'a generator' : undefined;
}

/** The error text, with advice, for a module that does not export `program`. */
function explainMissingProgram(loaded: Exports): string {
  const rule = 'must export `program` (see defineProgram)';
  const names = Object.keys(loaded);
  const other = names.find((name) => isObject(loaded[name]) && 'push' in loaded[name]);
  if (other === 'default') {
    return `${rule}, its program is the default export\nwrite export const program = …`;
  }
  if (other !== undefined) {
    return `${rule}, its program is called \`${other}\`\nwrite export const program = …`;
  }
  const actual = names.length === 0 ? 'exports nothing' : `exports ${names.join(', ')}`;
  return `${rule}, it ${actual}\nwrite export const program = defineProgram({ name, tables, … })`;
}

const isGenerator = (value: unknown) =>
  Object.prototype.toString.call(value) === '[object GeneratorFunction]';

function functionProblem(program: Exports, name: string): string | undefined {
  const value = program[name];
  if (value === undefined) return undefined;
  if (typeof value !== 'function') {
    return `${name} must be a function, got ${typeof value}\nwrite ${name}: () => …`;
  }
  const kind = describeFunctionKind(value);
  // `load` may be a generator, which yields rows one by one.
  if (kind === undefined || (name === 'load' && isGenerator(value))) return undefined;
  const remedy =
    kind === 'async'
      ? "a program's functions are synchronous: load files at the top of the module, with await"
      : 'write it without the *';
  return `${name} must be synchronous, but it is ${kind}\n${remedy}`;
}

/** If the program has a property that looks like a typo of `expected`, a hint that names it; else ''. */
function hintAtTypo(program: Exports, expected: string): string {
  const unknownKeys = Object.keys(program).filter((name) => !knownKeys.includes(name));
  const typo = unknownKeys.find((name) => findNearestWord(name, functions) === expected);
  return typo === undefined ? '' : `, it has \`${typo}\``;
}

function programProblem(program: Exports): string | undefined {
  const { name } = program;
  if (typeof name !== 'string' || name === '') return "needs a name\nwrite name: 'my-program'";
  const missing = functions.slice(0, 3).find((each) => program[each] === undefined);
  if (missing !== undefined) {
    const example = missing === 'start' ? '\nwrite start: () => undefined' : '';
    return `needs the function ${missing}${hintAtTypo(program, missing)}${example}`;
  }
  const problem = functions.map((each) => functionProblem(program, each)).find(Boolean);
  if (problem !== undefined) return problem;
  // A training refuses `passes` by name, and a saved model still opens with its program.
  if ((program['schedule'] ?? program['clocks'] ?? program['passes']) !== undefined)
    return undefined;
  const rule = `needs the function clocks${hintAtTypo(program, 'clocks')}: how often to push`;
  return `${rule}\nwrite clocks: ({ options }) => options.passes ?? 10, or a schedule`;
}

/**
 * Checks the functions of a program in the short form. `names` lists them all; the first `requiredCount` are required.
 * @throws ERR_CONFIG if a required one is missing, or if one is asynchronous.
 */
export function checkFunctions(
  program: object,
  names: readonly string[],
  requiredCount: number,
): void {
  const members = program as Exports;
  const missing = names.slice(0, requiredCount).find((name) => members[name] === undefined);
  const problem =
    missing === undefined
      ? names.map((name) => functionProblem(members, name)).find(Boolean)
      : `needs the function ${missing}`;
  if (problem !== undefined) throw new SystemError('ERR_CONFIG', `the program ${problem}`);
}

/** Warnings about properties of a program that have no effect. */
export function collectWarnings(program: Exports): string[] {
  const unknownKeys = Object.keys(program).filter((name) => !knownKeys.includes(name));
  const warnings = unknownKeys.flatMap((name) => {
    const suggestion = findNearestWord(name, functions);
    if (suggestion === undefined || program[suggestion] !== undefined) return [];
    return [`the program has \`${name}\`, which nothing calls: did you mean ${suggestion}?`];
  });
  if (program['pull'] !== undefined && program['schedule'] === undefined) {
    warnings.push('pull is never called without a schedule: update the tables in push');
  }
  const unusedKey = program['model'] === undefined && modelKeys.find((name) => name in program);
  if (unusedKey) {
    const remedy = 'write export const program = defineProgram({ … })';
    warnings.push(`the program's ${unusedKey} has no effect: ${remedy}`);
  }
  return [...listRenamedFields('the program', program, knownKeys), ...warnings];
}

type CheckedModule = {
  readonly program: AnyProgram;
  /** Likely mistakes that do not keep the program from running. */
  readonly warnings: readonly string[];
};

/** The program of a loaded module. @throws ERR_CONFIG with `path`, the rule, and advice. */
export function parseProgramModule(loaded: object, path: string): CheckedModule {
  const exported = loaded as Exports;
  const { program, input } = exported;
  const fail = (problem: string) => new SystemError('ERR_CONFIG', `${path}${problem}`);
  if (program === undefined) throw fail(` ${explainMissingProgram(exported)}`);
  if (isPromise(program)) {
    throw fail(': `program` is a promise\nwrite export const program = await …');
  }
  if (!isObject(program)) {
    const actual = typeof program === 'function' ? 'a class or a function' : typeof program;
    const remedy = 'write export const program = defineProgram({ name, tables, … })';
    throw fail(`: \`program\` must be an object, got ${actual}\n${remedy}`);
  }
  const problem = programProblem(program);
  if (problem !== undefined) throw fail(`: the program ${problem}`);
  if (input !== undefined && !inputs.some((each) => each === input)) {
    throw fail(`: \`input\` must be one of ${inputs.join(', ')}, got ${JSON.stringify(input)}`);
  }
  return { program: program as AnyProgram, warnings: collectWarnings(program) };
}

/**
 * Returns the result of a program's function. @throws ERR_PROGRAM if it is a promise: nothing would wait for it,
 * and its later work would be lost.
 */
export function requireSync<T>(value: T, name: string): T {
  if (!isPromise(value)) return value;
  const rule = `${name} must be synchronous, but it returned a promise`;
  const remedy =
    "a program's functions are synchronous: load files at the top of the module, with await";
  throw new SystemError('ERR_PROGRAM', `${rule}\n${remedy}`);
}

/** @throws ERR_PROGRAM if a function does not return a list. */
export function requireList<T>(value: readonly T[], name: string): readonly T[] {
  const result: unknown = value;
  if (Array.isArray(result)) return value;
  const got = result === undefined ? 'nothing' : `one ${typeof result}`;
  const rule = `${name} must return a list, got ${got}`;
  throw new SystemError('ERR_PROGRAM', `${rule}\nwrite ${name}: () => [{ name: … }]`);
}

/** Clocks of a data-parallel run. @throws ERR_PROGRAM if the program does not give a valid number. */
export function countClocks(program: AnyProgram, setup: Setup<unknown>): number {
  const clocks: unknown = program.clocks?.(setup) ?? 0;
  if (typeof clocks === 'number' && clocks >= 0 && clocks < Infinity) return clocks;
  const rule = 'clocks must return a number >= 0';
  const hint = Number.isNaN(clocks) ? '\nan option that was not given is undefined' : '';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${String(clocks)}${hint}`);
}
