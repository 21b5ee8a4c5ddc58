// `defineCoordinates`: a user's partial result and update, on the scheduled coordinate descent of the lasso (STRADS).
//
//   schedule   picks variables that are worth an update, and that hardly depend on each other      solve.ts, dependence.ts
//   push       each partition applies the last changes, and calls `push` for each picked variable  worker.ts
//   pull       adds up the results in the order of the partitions, and calls `update`              update.ts
import { throwConfigError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { checkFunctions } from '../../../engine/program/module.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { definePhases } from '../../core/parallel/phases.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import type { CustomProgram } from '../define.ts';
import { readOptions, type Declarations } from '../options.ts';
import { toCustomProgram } from '../scheduled.ts';
import { checkChoice } from '../unused-fields.ts';
import { createDriver } from './driver.ts';
import { solve } from './solve.ts';
import type { AnyCoordinates, Coordinates, Options, PartialResult } from './types.ts';
import { layOutBuffers, type Buffers } from './variables.ts';
import { phases, startWorker, type WorkerState } from './worker.ts';

const scheduleOptions: Declarations = {
  schedule: {
    default: 'dynamic',
    choices: ['dynamic', 'random', 'cyclic'],
    help: 'update order of the variables; dynamic: prefers those that have changed most',
  },
  phaseSize: {
    default: 8,
    type: 'integer',
    minimum: 1,
    maximum: 4096,
    help: 'largest number of variables updated in parallel',
  },
  dependencyThreshold: {
    default: 0,
    minimum: 0,
    maximum: 1,
    help: 'maximum dependence of variables in flight; 0: 1 / their number; 1: no limit',
  },
  pipeline: {
    default: 0,
    type: 'integer',
    minimum: 0,
    maximum: limits.pipelineMax,
    help: 'number of earlier phases that can be in flight, whose updates a new phase does not see',
  },
};

/** The program's options, and those of the schedule with the program's defaults. @throws ERR_CONFIG */
function listOptions(method: AnyCoordinates): Declarations {
  const { options = {} } = method;
  const added = Object.entries(scheduleOptions).map(([name, option]) => {
    if (name in options)
      throwConfigError(
        `defineCoordinates has the option ${name} already: set it as a field of the program`,
      );
    const value = Reflect.get(method, name) as number | string | undefined;
    if (value !== undefined) readOptions(scheduleOptions, { [name]: value });
    return [name, { ...option, default: value ?? option.default }] as const;
  });
  return { ...options, ...Object.fromEntries(added) };
}

/** @throws ERR_CONFIG */
function checkFields(method: AnyCoordinates): void {
  const { variables, intercept, group, loss, penalty, tol = 0 } = method;
  const functions = [
    'push',
    'update',
    'group',
    'start',
    'dependence',
    'loss',
    'penalty',
    'predict',
  ];
  checkFunctions(method, functions, 2);
  checkChoice('defineCoordinates: variables', variables, ['columns', 'rows']);
  checkChoice('defineCoordinates: intercept', intercept, [true, false]);
  if (variables === 'rows' && group !== undefined)
    throwConfigError(
      "defineCoordinates: group joins columns, so it cannot be used with variables: 'rows'",
    );
  if (penalty !== undefined && loss === undefined)
    throwConfigError(
      'defineCoordinates: penalty is a term of the objective, which also needs loss',
    );
  if (!(tol >= 0)) throwConfigError(`defineCoordinates: tol must be at least 0, got ${tol}`);
}

/**
 * Defines a model-parallel coordinate method for a linear model, such as the lasso. `push` computes the partial result of a
 * variable in one partition, and `update` its new value from their total. Perpetuum schedules the variables, keeps dependent
 * ones apart, and maintains the residuals. The result is bit-identical on any number of threads and hosts.
 *
 *     export const program = defineCoordinates({
 *       labels: 'number',
 *       push: ({ x, residuals }) => x.dot(residuals),
 *       update: ({ value, total, squaredNorm }) => value + total / squaredNorm,
 *       predict: ({ weights }, row) => row.dot(weights[0]),
 *     });
 *
 * Manual: Model-parallel algorithms, in `perpetuum/docs/distributed/model-parallel.md`.
 */
export function defineCoordinates<
  const O extends Declarations = {},
  P extends PartialResult = number,
  State = undefined,
>(definition: Coordinates<O, P, State>): CustomProgram {
  const method = definition as unknown as AnyCoordinates;
  checkFields(method);
  const owned = { rows: 1, access: 'owned', staleness: 0 } as const;
  const program = defineTypedProgram({
    name: 'coordinates',
    ...definePhases<Options, WorkerState, Buffers, unknown>(phases, (ctx) =>
      solve(createDriver(ctx, method)),
    ),
    sharded: method.variables !== 'rows',
    tables: ({ data }: Setup<Options>) => [
      { name: 'weights', columns: (data as Samples).columns, ...owned },
      { name: 'intercept', columns: 1, ...owned },
    ],
    buffers: (setup) => layOutBuffers(method, setup),
    pipeline: ({ options }) => options.pipeline,
    start: (ctx) => startWorker(method, ctx),
  });
  return toCustomProgram({ form: 'defineCoordinates', definition }, program, {
    input: 'samples',
    labels: method.labels,
    options: listOptions(method),
    maxIter: method.maxIter ?? 1000,
    stop: undefined,
    countPartitions: countRowPartitions,
    ...(method.variables === 'rows' && { unsavedState: 'the variables of this program are rows' }),
  });
}
