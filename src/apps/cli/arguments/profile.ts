// perpetuum profile: times kernels in isolation, or profiles the training command after `--`.
import { own, viewOf, type Command, type Request } from './command.ts';
import { flag, named, text, texts, valuesOf, type ValuesOf } from './option.ts';
import type { JobRequest } from './request.ts';
import { firstPositional, percentIn, readArguments, usage, type Grammar } from './values.ts';

const options = {
  out: text('DIR', 'of a training: folder for the page and the files that show its stacks', {
    defaultText: './profile',
  }),
  list: flag('kernels: name all, and time none'),
  json: flag('results as JSON, one object a line'),
  watch: flag('kernel: again whenever the file is saved'),
  against: text('FILE|COMMIT', 'kernel: only compare its speed with this file or commit'),
  failAbove: text('PERCENT', 'kernel: exit code 1 if it is slower by more, such as 5%'),
  set: texts('ARGUMENT=VALUE', 'kernel: what an argument is, such as rows=1000 or x=f32[rows]'),
};

type Asked = ValuesOf<typeof options>;

/** Profiles kernels of the package. */
export type KernelsRequest = Pick<Asked, 'list' | 'json'> & {
  /** Substrings that select kernels by name; empty for all kernels. */
  readonly names: readonly string[];
};

/** Profiles kernels of a user's program. */
export type OwnKernelRequest = Pick<Asked, 'watch' | 'json' | 'against'> & {
  readonly file: string;
  readonly names: readonly string[];
  /** Descriptions of arguments, by name. */
  readonly notes: ReadonlyMap<string, string>;
  /** The command fails if a kernel is slower than `against` by more than this fraction. */
  readonly failAbove: number | undefined;
  readonly noColor: boolean;
};

const example =
  'for example perpetuum profile -- train mlr data.csv, or perpetuum profile kernels f32_dot';

/** `5%` or `5` as 0.05. */
function shareOf(typed: string): number {
  const percent = percentIn(typed) ?? percentIn(`${typed}%`);
  if (percent !== undefined) return Number(percent) / 100;
  throw usage(`--fail-above must be a percentage, got "${typed}"`, 'for example --fail-above 5%');
}

function ownKernel(
  [file, ...names]: readonly string[],
  { set, against, failAbove, watch, json }: Asked,
): Omit<OwnKernelRequest, 'noColor'> {
  if (file === undefined || !/\.(ts|wasm)$/.test(file)) {
    const rule = `perpetuum profile kernel needs a file that ends in .ts or .wasm, got "${file ?? ''}"`;
    throw usage(rule, 'for example perpetuum profile kernel program.kernel.ts --watch');
  }
  const notes = set.map((setting) => {
    const [, name, value] = /^(\w+)=(\S+)$/.exec(setting) ?? [];
    if (name !== undefined && value !== undefined) return [name, value] as const;
    throw usage(`--set must be ARGUMENT=VALUE, got "${setting}"`, 'for example --set rows=1000');
  });
  const share = failAbove === undefined ? undefined : shareOf(failAbove);
  if (share !== undefined && against === undefined) {
    throw usage('--fail-above needs --against', 'for example --against HEAD~1 --fail-above 5%');
  }
  if (against !== undefined && watch) {
    throw usage('--watch and --against exclude each other', 'leave one out');
  }
  return { file, names, notes: new Map(notes), watch, against, failAbove: share, json };
}

/** Index at which a training command begins; the length of `args` if there is none. */
function lineAt(args: readonly string[], grammar: Grammar): number {
  const dashes = args.indexOf('--');
  if (dashes >= 0) return dashes + 1;
  const first = firstPositional(args, grammar);
  return ['train', 'launch'].includes(args[first] ?? '') ? first : args.length;
}

export const profile: Command = {
  name: 'profile',
  summary: 'shows where the time goes, and how fast kernels are',
  usage: [
    'profile [options] -- train MODEL …',
    'profile [options] -- launch HOSTS -- train MODEL …',
    'profile kernels [NAME…]',
    'profile kernel FILE [NAME…] [--watch]',
  ],
  about: [
    'A training is carried out as usual. At its end a table says what each thread did, and how near its ' +
      'kernels were to what this machine can do; DIR/index.html has the stacks of all threads, and ' +
      'other viewers open the files beside it.',
    'profile kernels times those of the library one by one, on data from the size of a cache to that of ' +
      'memory: against the same kernel without vectors, and against what this machine can do. NAME is ' +
      'a name or a part of some, such as f32; without any they are all timed, a line each.',
    'profile kernel times a kernel of your own, shows the time share of each line, and suggests how to ' +
      'make it faster. FILE is its source, or a .wasm of another compiler. The data comes from the names of its arguments, and from notes that say more ' +
      '(docs/research/profiling.md).',
  ],
  examples: [
    'profile -- train mlr a9a.gz',
    'profile kernels f32_dot mf_block',
    'profile kernel program.kernel.ts --watch',
  ],
  options: named(options),
  read(args, { grammar, parse }) {
    const { context } = grammar;
    const at = lineAt(args, grammar);
    const line = args.slice(at);
    const before = args.slice(0, args[at - 1] === '--' ? at - 1 : at);
    const { words, given } = readArguments(before, grammar);
    const asked = valuesOf(options, given);
    const [what, ...names] = words;
    if (line.length > 0 && what === undefined) {
      if (!['train', 'launch'].includes(line[0]!)) {
        throw usage(`${context} profiles train and launch, got "${line[0]}"`, example);
      }
      /** Turns profiling on. Output flags given before `--` apply to the training too. */
      const profiled = <T extends JobRequest>(train: T): T => ({
        ...train,
        view: viewOf(given, train.view),
        watch: { ...train.watch, profile: asked.out ?? 'profile' },
      });
      const request: Request = parse(line);
      if (request.kind === 'launch') return { ...request, train: profiled(request.train) };
      return request.kind === 'job' ? profiled(request) : request;
    }
    if (what === 'kernel') {
      const noColor = given['no-color'] === true;
      return own(
        { ...ownKernel(names, asked), noColor },
        async () => (await import('../commands/profile.ts')).profileKernel,
      );
    }
    if (what !== 'kernels') {
      const rule = `${context} needs -- and a train line, or kernels, or kernel`;
      throw usage(`${rule}, got "${what ?? ''}"`, example);
    }
    const { list, json } = asked;
    return own(
      { names, list, json },
      async () => (await import('../commands/profile.ts')).profileKernels,
    );
  },
};
