// Checks a user's module when it is loaded, before any data is read: its exports, and mistakes that would otherwise
// show late or never.
import { SystemError } from '../../base/errors.ts';
import { nearest } from '../../base/suggest.ts';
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
  'inStep',
  'clocks',
  'passClocks',
  'pieces',
  'own',
  'keeps',
  'anyPartitions',
  'scratchBytes',
  'startSchedule',
  'schedule',
  'pull',
  'pipeline',
  'conflict',
];
/** Properties that make a program a model. They take effect only through `defineProgram`. */
const declared = ['labels', 'options', 'passes', 'predict'];
const known = [
  ...functions,
  ...declared,
  'name',
  'endsEarly',
  'spread',
  'scorer',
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
function kindOf(value: unknown): string | undefined {
  const kind = Object.prototype.toString.call(value);
  if (kind === '[object AsyncFunction]') return 'async';
  return /Generator/.test(kind) ? 'a generator' : undefined;
}

/** The error text, with advice, for a module that does not export `program`. */
function missingProgram(loaded: Exports): string {
  const rule = 'must export `program` (see defineProgram)';
  const names = Object.keys(loaded);
  const other = names.find((name) => isObject(loaded[name]) && 'push' in loaded[name]);
  if (other === 'default') {
    return `${rule}, its program is the default export\nwrite export const program = …`;
  }
  if (other !== undefined) {
    return `${rule}, its program is called \`${other}\`\nwrite export const program = …`;
  }
  const found = names.length === 0 ? 'exports nothing' : `exports ${names.join(', ')}`;
  return `${rule}, it ${found}\nwrite export const program = defineProgram({ name, tables, … })`;
}

const isGenerator = (value: unknown) =>
  Object.prototype.toString.call(value) === '[object GeneratorFunction]';

function functionProblem(program: Exports, name: string): string | undefined {
  const value = program[name];
  if (value === undefined) return undefined;
  if (typeof value !== 'function') {
    return `${name} must be a function, got ${typeof value}\nwrite ${name}: () => …`;
  }
  const kind = kindOf(value);
  // `load` may be a generator, which yields rows one by one.
  if (kind === undefined || (name === 'load' && isGenerator(value))) return undefined;
  const remedy =
    kind === 'async'
      ? "a program's functions are synchronous: load files at the top of the module, with await"
      : 'write it without the *';
  return `${name} must return its result at once, and it is ${kind}\n${remedy}`;
}

/** If the program has a property that looks like a typo of `wanted`, a hint that names it; else ''. */
function misspelt(program: Exports, wanted: string): string {
  const strange = Object.keys(program).filter((name) => !known.includes(name));
  const found = strange.find((name) => nearest(name, functions) === wanted);
  return found === undefined ? '' : `, it has \`${found}\``;
}

function programProblem(program: Exports): string | undefined {
  const { name } = program;
  if (typeof name !== 'string' || name === '') return "needs a name\nwrite name: 'my-program'";
  const missing = functions.slice(0, 3).find((each) => program[each] === undefined);
  if (missing !== undefined) {
    const example = missing === 'start' ? '\nwrite start: () => undefined' : '';
    return `needs the function ${missing}${misspelt(program, missing)}${example}`;
  }
  const problem = functions.map((each) => functionProblem(program, each)).find(Boolean);
  if (problem !== undefined) return problem;
  if (program['schedule'] !== undefined || program['clocks'] !== undefined) return undefined;
  const rule = `needs the function clocks${misspelt(program, 'clocks')}: how often to push`;
  return `${rule}\nwrite clocks: ({ options }) => options.passes ?? 10, or a schedule`;
}

/**
 * Checks the functions of a program in the short form. `names` lists them all; the first `needed` are required.
 * @throws ERR_CONFIG if a required one is missing, or if one is asynchronous.
 */
export function checkFunctions(program: object, names: readonly string[], needed: number): void {
  const given = program as Exports;
  const missing = names.slice(0, needed).find((name) => given[name] === undefined);
  const problem =
    missing === undefined
      ? names.map((name) => functionProblem(given, name)).find(Boolean)
      : `needs the function ${missing}`;
  if (problem !== undefined) throw new SystemError('ERR_CONFIG', `the program ${problem}`);
}

/** Warnings about properties of a program that have no effect. */
function remarksOn(program: Exports): string[] {
  const strange = Object.keys(program).filter((name) => !known.includes(name));
  const remarks = strange.flatMap((name) => {
    const meant = nearest(name, functions);
    if (meant === undefined || program[meant] !== undefined) return [];
    return [`the program has \`${name}\`, which nothing calls: did you mean ${meant}?`];
  });
  if (program['pull'] !== undefined && program['schedule'] === undefined) {
    remarks.push(
      'nothing calls pull: it is for programs with schedule, a push changes tables itself',
    );
  }
  const idle = program['model'] === undefined && declared.find((name) => name in program);
  if (idle) {
    const remedy = 'write export const program = defineProgram({ … })';
    remarks.push(`the program's ${idle} has no effect: ${remedy}`);
  }
  return remarks;
}

type CheckedModule = {
  readonly program: AnyProgram;
  /** Likely mistakes that do not keep the program from running. */
  readonly remarks: readonly string[];
};

/** The program of a loaded module. @throws ERR_CONFIG with `path`, the rule, and advice. */
export function programOf(loaded: object, path: string): CheckedModule {
  const exported = loaded as Exports;
  const { program, input } = exported;
  const fail = (problem: string) => new SystemError('ERR_CONFIG', `${path}${problem}`);
  if (program === undefined) throw fail(` ${missingProgram(exported)}`);
  if (isPromise(program)) {
    throw fail(': `program` is a promise\nwrite export const program = await …');
  }
  if (!isObject(program)) {
    const found = typeof program === 'function' ? 'a class or a function' : typeof program;
    const remedy = 'write export const program = defineProgram({ name, tables, … })';
    throw fail(`: \`program\` must be an object, got ${found}\n${remedy}`);
  }
  const problem = programProblem(program);
  if (problem !== undefined) throw fail(`: the program ${problem}`);
  if (input !== undefined && !inputs.some((each) => each === input)) {
    throw fail(`: \`input\` must be one of ${inputs.join(', ')}, got ${JSON.stringify(input)}`);
  }
  return { program: program as AnyProgram, remarks: remarksOn(program) };
}

/**
 * Returns the result of a program's function. @throws ERR_PROGRAM if it is a promise: nothing would wait for it,
 * and its later work would be lost.
 */
export function atOnce<T>(value: T, name: string): T {
  if (!isPromise(value)) return value;
  const rule = `${name} must return its result at once, and it returned a promise`;
  const remedy =
    "a program's functions are synchronous: load files at the top of the module, with await";
  throw new SystemError('ERR_PROGRAM', `${rule}\n${remedy}`);
}

/** @throws ERR_PROGRAM if a function does not return a list. */
export function listOf<T>(value: readonly T[], name: string): readonly T[] {
  const found: unknown = value;
  if (Array.isArray(found)) return value;
  const got = found === undefined ? 'nothing' : `one ${typeof found}`;
  const rule = `${name} must return a list, got ${got}`;
  throw new SystemError('ERR_PROGRAM', `${rule}\nwrite ${name}: () => [{ name: … }]`);
}

/** Clocks of a data-parallel run. @throws ERR_PROGRAM if the program does not give a valid number. */
export function clocksOf(program: AnyProgram, setup: Setup<unknown>): number {
  const clocks: unknown = program.clocks?.(setup) ?? 0;
  if (typeof clocks === 'number' && clocks >= 0 && clocks < Infinity) return clocks;
  const rule = 'clocks must return a number >= 0';
  const hint = Number.isNaN(clocks) ? '\nan option that was not given is undefined' : '';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${String(clocks)}${hint}`);
}
