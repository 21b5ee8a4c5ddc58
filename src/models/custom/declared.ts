// Turns a program with its own clocks or schedule into a complete model. The program declares labels, options and
// predictions as short-form programs do (define.ts).
import type { Labelling } from '../../engine/dataset/dataset.ts';
import type { DocumentRow } from '../../engine/dataset/rows/documents.ts';
import type { RatingRow } from '../../engine/dataset/rows/ratings.ts';
import type { SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { AnyProgram, Program, Setup } from '../../engine/program/program.ts';
import type { Declarations, ProgramOptions } from './options.ts';
import { createScoringParts, type Scoring } from './scorer.ts';

export type ModelDeclaration = {
  /** Kind of the labels; undefined: the default, classes. */
  readonly labels: Labelling | undefined;
  /** Undefined: options are given as `--set NAME=VALUE`, and are not checked. */
  readonly options: Declarations | undefined;
  /** Default number of passes; undefined: the program decides. */
  readonly maxIter: number | undefined;
};

/** A row of the program's data, of whichever kind. */
type AnyRow = SampleRow & RatingRow & DocumentRow;

type DeclarationFields<Options> = Scoring<Options, AnyRow> & {
  /** Meaning of a row's `y`: a class index (`class`, the default), a number (`number`), or nothing (`none`). */
  readonly labels?: Labelling;
  /** Default number of passes, in `ctx.options.passes`. */
  readonly maxIter?: number;
};

const defaultDeclaration: ModelDeclaration = {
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

/**
 * Defines a program with clocks or a schedule of its own. `options`, `labels`, `maxIter` and `predict` are as in
 * `defineSamples`: with them it has its own flags, and its saved models predict.
 *
 *     export const program = defineProgram({
 *       name: 'shrink',
 *       labels: 'number',
 *       options: { rate: { default: 0.1, help: 'learning rate' } },
 *       tables: …, start: …, push: …,
 *       predict: ({ w }, row) => row.dot(w[0]),
 *     });
 */
export function defineProgram<const D extends Declarations, W, S, R = unknown, P = unknown>(
  program: Program<ProgramOptions<D>, W, S, R, P> &
    DeclarationFields<ProgramOptions<D>> & { readonly options: D },
): Program<ProgramOptions<D>, W, S, R, P>;
export function defineProgram<O, W, S, R = unknown, P = unknown>(
  program: Program<O, W, S, R, P> & DeclarationFields<O>,
): Program<O, W, S, R, P>;
export function defineProgram(
  program: AnyProgram & DeclarationFields<never> & { readonly options?: Declarations },
): AnyProgram {
  const { labels, options, maxIter, predict } = program;
  if ((labels ?? options ?? maxIter ?? predict) === undefined) return program;
  const model: ModelDeclaration = { labels, options, maxIter };
  const clocks =
    program.clocks ?? (maxIter === undefined || program.schedule ? undefined : clocksFromPasses);
  const complete: AnyProgram & { readonly model: ModelDeclaration } = {
    ...program,
    model,
    ...(clocks && { clocks }),
  };
  return predict === undefined
    ? complete
    : { ...complete, ...createScoringParts(predict, program.probabilities) };
}
