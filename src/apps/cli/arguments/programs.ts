// perpetuum new and perpetuum kernel: commands for users who write programs.
import { defineCommand, requireOneArgument, createWriteRequest } from './command.ts';
import { flag } from './option.ts';
import { usageError } from './values.ts';

export const newProgram = defineCommand({
  name: 'new',
  summary: 'begins a program of your own',
  usage: ['new FOLDER [--kernel] [--typescript]'],
  about: [
    'Writes a project into FOLDER, which must be empty or not there yet: a program in JavaScript, a ' +
      'small data file, a test, and scripts that train, check and profile it. It runs as it is: npm ' +
      'install && npm run train in FOLDER.',
  ],
  examples: ['new my-program'],
  options: {
    kernel: flag('with a kernel in AssemblyScript, and what compiles it'),
    typescript: flag('in TypeScript, with what checks its types'),
  },
  read(parsed) {
    const folder = requireOneArgument(
      parsed,
      'FOLDER',
      'for example perpetuum new my-program --kernel',
    );
    return createWriteRequest(
      parsed,
      { folder, ...parsed.options },
      async () => (await import('../commands/new.ts')).writeProject,
    );
  },
});

export const kernel = defineCommand({
  name: 'kernel',
  summary: 'compiles the kernels of a program',
  usage: ['kernel build FILE.ts…'],
  about: [
    'Compiles AssemblyScript to FILE.wasm, which the program exports as `kernels`, and to ' +
      'FILE.debug.wasm, whose assertions trap: train --check takes it. Refuses a kernel with state (a heap or ' +
      'mutable globals), because threads share one memory. Needs the package assemblyscript in the project.',
  ],
  examples: ['kernel build program.kernel.ts'],
  options: {},
  read(parsed) {
    const {
      words: [verb, ...sources],
      context,
    } = parsed;
    const next = 'for example perpetuum kernel build program.kernel.ts';
    if (verb !== 'build')
      throw usageError(`${context} must be followed by build, got "${verb ?? ''}"`, next);
    const invalid = sources.find((source) => !source.endsWith('.ts'));
    if (invalid !== undefined || sources.length === 0) {
      throw usageError(
        `${context} build needs files that end in .ts, got "${invalid ?? ''}"`,
        next,
      );
    }
    return createWriteRequest(
      parsed,
      { sources },
      async () => (await import('../commands/kernel.ts')).buildUserKernels,
    );
  },
});
