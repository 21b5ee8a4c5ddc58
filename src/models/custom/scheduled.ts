// What `defineCoordinates` and `defineRotation` share: the common part of their contexts, and the step from a scheduled
// program to a custom model.
import { withPasses } from '../../engine/program/pass-state.ts';
import type { AnyProgram, Context } from '../../engine/program/program.ts';
import { defaultProgramName, type CustomModel, type CustomProgram } from './define.ts';
import { createScoringParts } from './scorer.ts';
import { listUnusedFields, type ShortForm } from './unused-fields.ts';

/** The options and the data set of a run, with their types. */
export type ProgramSetup<Options, Data> = {
  /** The values of the program's options. */
  readonly options: Options;
  /** The data set: its sizes and names. */
  readonly data: Data;
};

/** The context of `start`, and a part of the contexts of `defineCoordinates` and `defineRotation`. */
export type KernelContext<Options, Data> = ProgramSetup<Options, Data> &
  Pick<Context<Options>, 'array' | 'kernels' | 'userKernels' | 'poll'>;

export function selectKernelContext<Options, Data>(
  ctx: Context<Options>,
): KernelContext<Options, Data> {
  const { options, data, array, kernels, userKernels, poll } = ctx;
  return { options, data: data as Data, array, kernels, userKernels, poll };
}

type Definition = {
  readonly name?: string;
  readonly predict?: unknown;
  readonly probabilities?: boolean;
};

/** `typed`: a program of `defineTypedProgram`. */
export function toCustomProgram(
  { form, definition }: { readonly form: ShortForm; readonly definition: Definition },
  typed: AnyProgram & { readonly bufferLayout?: unknown; readonly steps?: unknown },
  model: Omit<CustomModel, 'warnings' | 'loads' | 'readsFeatures'>,
): CustomProgram {
  const { bufferLayout: _layout, steps: _steps, ...program } = typed;
  const { name = defaultProgramName, predict, probabilities } = definition;
  const warnings = listUnusedFields(form, definition);
  return {
    ...program,
    ...withPasses,
    name,
    // `walkPasses` ends the run on request.
    canStopEarly: false,
    model: { ...model, warnings, loads: false, readsFeatures: false },
    ...(predict !== undefined && createScoringParts(predict, probabilities)),
  };
}
