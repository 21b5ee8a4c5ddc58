// perpetuum profile: times kernels in isolation, or profiles the training command after `--`.
import { text } from '../../../models/core/options/options.ts';
import {
  createStandaloneRequest,
  parseOutputFlags,
  type Command,
  type Request,
} from './command.ts';
import { switchFlag, repeatable } from '../../../jobs/options/option.ts';
import { toOptionList, resolveValues, type OptionValues } from './option.ts';
import type { JobRequest } from './request.ts';
import {
  findFirstPositional,
  matchPercent,
  readArguments,
  usageError,
  type Grammar,
} from './values.ts';

const options = {
  out: text('training: output folder for the flame graph and profile files', {
    placeholder: 'DIR',
    defaultText: './profile',
  }),
  list: switchFlag('kernels: list them without timing'),
  json: switchFlag('print results as JSON Lines'),
  watch: switchFlag('kernel: rerun whenever the file is saved'),
  against: text('kernel: compare its speed with this file or commit', {
    placeholder: 'FILE|COMMIT',
  }),
  failAbove: text(
    'kernel: exit with code 1 if its results differ, or it is slower by more than this, such as 5%',
    {
      placeholder: 'PERCENT',
    },
  ),
  capture: text(
    'training: save calls of custom kernels, with rows of the data, in this folder; kernel: replay them',
    {
      placeholder: 'DIR',
    },
  ),
  set: repeatable(
    text('kernel: set an argument, such as rows=1000 or x=f32[rows]', {
      placeholder: 'ARGUMENT=VALUE',
    }),
  ),
};

type ProfileValues = OptionValues<typeof options>;

/** Profiles kernels of the package. */
export type KernelsRequest = Pick<ProfileValues, 'list' | 'json'> & {
  /** Substrings that select kernels by name; empty for all kernels. */
  readonly names: readonly string[];
};

/** Profiles kernels of a user's program. */
export type UserKernelRequest = Pick<ProfileValues, 'watch' | 'against' | 'capture'> & {
  readonly json: boolean;
  readonly file: string;
  readonly names: readonly string[];
  /** Descriptions of arguments, by name. */
  readonly annotations: ReadonlyMap<string, string>;
  /** The command fails if a kernel is slower than `against` by more than this fraction. */
  readonly failAbove: number | undefined;
  readonly noColor: boolean;
};

const example =
  'for example perpetuum profile -- train mlr data.csv, or perpetuum profile kernels f32_dot';

/** `5%` or `5` as 0.05. */
function parsePercent(value: string): number {
  const percent = matchPercent(value) ?? matchPercent(`${value}%`);
  if (percent !== undefined) return Number(percent) / 100;
  throw usageError(
    `--fail-above must be a percentage, got "${value}"`,
    'for example --fail-above 5%',
  );
}

function parseUserKernel(
  [file, ...names]: readonly string[],
  { set, against, failAbove, watch, capture }: ProfileValues,
): Omit<UserKernelRequest, 'noColor' | 'json'> {
  if (file === undefined || !/\.(ts|wasm)$/.test(file)) {
    const rule = `perpetuum profile kernel needs a file that ends in .ts or .wasm, got "${file ?? ''}"`;
    throw usageError(rule, 'for example perpetuum profile kernel program.kernel.ts --watch');
  }
  const notes = set.map((setting) => {
    const [, name, value] = /^(\w+)=(\S+)$/.exec(setting) ?? [];
    if (name !== undefined && value !== undefined) return [name, value] as const;
    throw usageError(
      `--set must be ARGUMENT=VALUE, got "${setting}"`,
      'for example --set rows=1000',
    );
  });
  const share = failAbove === undefined ? undefined : parsePercent(failAbove);
  if (share !== undefined && against === undefined) {
    throw usageError(
      '--fail-above needs --against',
      'for example --against HEAD~1 --fail-above 5%',
    );
  }
  if (against !== undefined && watch) {
    throw usageError('--watch and --against are mutually exclusive', 'remove one of them');
  }
  if (capture !== undefined && set.length > 0) {
    throw usageError(
      '--set and --capture are mutually exclusive: a captured call has all its arguments',
      'remove one of them',
    );
  }
  return { file, names, annotations: new Map(notes), watch, against, capture, failAbove: share };
}

/** Index at which a training command begins; the length of `args` if there is none. */
function findTrainCommand(args: readonly string[], grammar: Grammar): number {
  const dashes = args.indexOf('--');
  if (dashes >= 0) return dashes + 1;
  const first = findFirstPositional(args, grammar);
  return ['train', 'launch'].includes(args[first] ?? '') ? first : args.length;
}

export const profile: Command = {
  name: 'profile',
  summary: 'profiles a training run or WebAssembly kernels',
  usage: [
    'profile [options] -- train MODEL …',
    'profile [options] -- launch HOSTS -- train MODEL …',
    'profile kernels [NAME…]',
    'profile kernel FILE [NAME…] [--capture DIR] [--watch]',
  ],
  about: [
    'Training runs as usual, then prints where each thread spent its time and how close the ' +
      "kernels came to this machine's roofline. DIR/index.html has a flame graph of all " +
      'threads; the files next to it open in other profile viewers.',
    'profile kernels benchmarks the built-in kernels at cache-sized to memory-sized inputs, ' +
      'against their scalar versions and the roofline. NAME is a kernel name or a substring, ' +
      'such as f32; without one, all kernels are timed, one line each.',
    'profile kernel benchmarks a custom kernel, shows per-line timings and suggests ' +
      'optimizations. FILE is its source, or a .wasm file from another compiler. With ' +
      '--capture, it replays the calls that a training has captured; otherwise input data ' +
      'is generated from the argument names and annotations (docs/kernels/profiling.md).',
  ],
  examples: [
    'profile -- train mlr a9a.gz',
    'profile kernels f32_dot mf_block',
    'profile --capture calls -- train program.ts data.csv',
    'profile kernel program.kernel.ts --capture calls --watch',
  ],
  options: toOptionList(options),
  read(args, { grammar, parse }) {
    const { context } = grammar;
    const at = findTrainCommand(args, grammar);
    const line = args.slice(at);
    const before = args.slice(0, args[at - 1] === '--' ? at - 1 : at);
    const { words, given } = readArguments(before, grammar);
    const values = resolveValues(options, given);
    const [subcommand, ...names] = words;
    if (line.length > 0 && subcommand === undefined) {
      if (!['train', 'launch'].includes(line[0]!)) {
        throw usageError(`${context} profiles train and launch, got "${line[0]}"`, example);
      }
      /** Turns profiling on. Output flags given before `--` apply to the training too. */
      const profiled = <T extends JobRequest>(train: T): T => ({
        ...train,
        view: parseOutputFlags(given, train.view),
        watch: {
          ...train.watch,
          profile: values.out ?? 'profile',
          ...(values.capture !== undefined && { capture: values.capture }),
        },
      });
      const request: Request = parse(line);
      if (request.kind === 'launch') return { ...request, wrapped: profiled(request.wrapped) };
      return request.kind === 'job' ? profiled(request) : request;
    }
    if (subcommand === 'kernel') {
      const noColor = given['no-color'] === true;
      return createStandaloneRequest(
        { ...parseUserKernel(names, values), json: values.json, noColor },
        async () => (await import('../commands/profile.ts')).profileKernel,
      );
    }
    if (subcommand !== 'kernels') {
      const rule = `${context} needs -- followed by a train command, or kernels, or kernel`;
      throw usageError(`${rule}, got "${subcommand ?? ''}"`, example);
    }
    const { list, json } = values;
    return createStandaloneRequest(
      { names, list, json },
      async () => (await import('../commands/profile.ts')).profileKernels,
    );
  },
};
