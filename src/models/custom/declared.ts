// Turns a program with its own clocks or schedule into a complete model. The program declares labels, options and
// predictions as short-form programs do (define.ts).
import type { Corpus, Dataset, Labelling, Ratings, Samples } from '../../engine/dataset/dataset.ts';
import type { DocumentRow } from '../../engine/dataset/rows/documents.ts';
import type { RatingRow } from '../../engine/dataset/rows/ratings.ts';
import type { SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { AnyProgram, Program, ScheduleContext, Setup } from '../../engine/program/program.ts';
import {
  stepwise,
  sumwise,
  type Ask,
  type Steps,
  type StepState,
} from '../../engine/program/steps.ts';
import type { Answers, SumFunction, SumRequest } from '../../engine/program/steps.ts';
import { checkChoice } from './unused-fields.ts';
import type { Declarations, ProgramOptions } from './options.ts';
import { createScoringParts, type Scoring } from './scorer.ts';

export type ModelDeclaration = {
  /** Undefined: the module's export `input` says it. */
  readonly input: Dataset['kind'] | undefined;
  /** Kind of the labels; undefined: the default, classes. */
  readonly labels: Labelling | undefined;
  /** Undefined: options are given as `--set NAME=VALUE`, and are not checked. */
  readonly options: Declarations | undefined;
  /** Default number of passes; undefined: the program decides. */
  readonly maxIter: number | undefined;
};

/** A row of the program's data, of whichever kind. */
type AnyRow = SampleRow & RatingRow & DocumentRow;

type Input = Dataset['kind'];
type InputData<I extends Input> = { samples: Samples; ratings: Ratings; corpus: Corpus }[I];

type DeclarationFields<Options, I> = Scoring<Options, AnyRow> & {
  /** The kind of data that the program reads, which gives `ctx.data` its type. Default: the module's `input`, or `samples`. */
  readonly input?: I;
  /** Meaning of a row's `y`: a class index (`class`, the default), a number (`number`), or nothing (`none`). */
  readonly labels?: Labelling;
  /** Default number of passes, in `ctx.options.passes`. */
  readonly maxIter?: number;
};

type Definition<O, W, S, R, P, I extends Input> = Program<O, W, S, R, P, InputData<I>> &
  DeclarationFields<O, I> & {
    /** The schedule as a generator, as for `stepwise`. */
    steps?(ctx: ScheduleContext<O, StepState<W, P>, InputData<I>>): Steps<W, P>;
  };

/** `sums` and `steps` are as for `sumwise`. */
type SumDefinition<O, Sums> = Omit<
  Program<O, SumRequest, undefined, unknown, Answers, Samples>,
  'start' | 'push'
> &
  DeclarationFields<O, 'samples'> & {
    readonly sums: Sums;
    steps(
      ctx: ScheduleContext<O, StepState<SumRequest, Answers>, Samples>,
      ask: Ask<Sums>,
    ): Steps<SumRequest, Answers>;
  };

const defaultDeclaration: ModelDeclaration = {
  input: undefined,
  labels: undefined,
  options: undefined,
  maxIter: undefined,
};

/** The declarations of `program`, or their defaults. */
export const getDeclaration = (program: AnyProgram): ModelDeclaration =>
  'model' in program ? (program.model as ModelDeclaration) : defaultDeclaration;

/** Default clocks of a program that declares its number of passes: one for each pass. */
const clocksFromPasses = ({ options }: Setup<unknown>): number =>
  (options as { passes: number }).passes;

/** Replaces the fields `steps` and `sums` by the functions that the runtime calls. */
function addSchedule(
  definition: AnyProgram & Partial<Record<'steps' | 'sums', unknown>>,
): AnyProgram {
  const { steps, sums, ...program } = definition;
  if (typeof steps !== 'function' || program.schedule !== undefined) return definition;
  return { ...program, ...(sums ? sumwise({ sums, steps } as never) : stepwise(steps as never)) };
}

/**
 * Defines a program with clocks or a schedule of its own. `options`, `labels`, `maxIter` and `predict` are as in
 * `defineSamples`: with them it has its own flags, and its saved models predict. `steps` is a schedule written as a
 * generator, whose `ctx` has the types of `options` and `input`. With `sums`, it asks for sums over rows, as in `sumwise`.
 *
 *     export const program = defineProgram({
 *       name: 'shrink',
 *       labels: 'number',
 *       options: { rate: { default: 0.1, help: 'learning rate' } },
 *       tables: …, start: …, push: …,
 *       predict: ({ w }, row) => row.dot(w[0]),
 *     });
 */
export function defineProgram<
  const D extends Declarations,
  W,
  S,
  R = unknown,
  P = unknown,
  I extends Input = Input,
>(
  program: Definition<ProgramOptions<D>, W, S, R, P, I> & { readonly options: D },
): Program<ProgramOptions<D>, W, S, R, P>;
export function defineProgram<O, W, S, R = unknown, P = unknown, I extends Input = Input>(
  program: Definition<O, W, S, R, P, I>,
): Program<O, W, S, R, P>;
export function defineProgram<
  const D extends Declarations,
  Sums extends Readonly<Record<string, SumFunction<ProgramOptions<D>, Samples>>>,
>(
  program: SumDefinition<ProgramOptions<D>, Sums> & { readonly options?: D },
): Program<ProgramOptions<D>, SumRequest, undefined>;
export function defineProgram(fields: object): AnyProgram {
  const definition = fields as AnyProgram &
    DeclarationFields<never, Input> & { readonly options?: Declarations };
  const program = addSchedule(definition);
  const { input, labels, options, maxIter, predict } = definition;
  checkChoice('defineProgram: input', input, ['samples', 'ratings', 'corpus']);
  if ((input ?? labels ?? options ?? maxIter ?? predict) === undefined) return program;
  const model: ModelDeclaration = { input, labels, options, maxIter };
  const clocks =
    program.clocks ?? (maxIter === undefined || program.schedule ? undefined : clocksFromPasses);
  const complete: AnyProgram & { readonly model: ModelDeclaration } = {
    ...program,
    model,
    ...(clocks && { clocks }),
  };
  return predict === undefined
    ? complete
    : { ...complete, ...createScoringParts(predict, definition.probabilities) };
}
