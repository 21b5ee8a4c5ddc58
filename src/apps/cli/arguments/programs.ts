// perpetuum new and perpetuum kernel: commands for users who write programs.
import { defineCommand, requireOneArgument, createWriteRequest } from './command.ts';
import { switchFlag } from '../../../jobs/options/option.ts';
import { usageError } from './values.ts';

export const newProgram = defineCommand({
  name: 'new',
  summary: 'creates a project for a custom algorithm',
  usage: ['new FOLDER [--kernel] [--typescript]'],
  about: [
    'Creates a project in FOLDER, which must be empty or new: a JavaScript program, a small ' +
      'data file, a test, and scripts to train, check and profile it. To run it: npm install ' +
      '&& npm run train in FOLDER.',
  ],
  examples: ['new my-program'],
  options: {
    kernel: switchFlag('include an AssemblyScript kernel and its compiler'),
    typescript: switchFlag('use TypeScript, with type checking'),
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
  summary: 'compiles the kernels of a custom algorithm',
  usage: ['kernel build FILE.ts…'],
  about: [
    'Compiles AssemblyScript to FILE.wasm, which the program exports as `kernels`, and to ' +
      'FILE.debug.wasm, which has assertions enabled and is used by train --check. Kernels ' +
      'with state (a heap or mutable globals) are rejected, because threads share one memory. ' +
      'Requires the assemblyscript package in the project.',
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
