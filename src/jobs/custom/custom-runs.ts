// Runs a user's program for tasks other than training: reading its files, predicting, and computing the loss.
import { createHash } from 'node:crypto';
import { SystemError } from '../../base/errors.ts';
import { collective, type Communicator } from '../../base/collective.ts';
import { sumBy } from '../../base/lists.ts';
import { defaultPartitionCount, hostPartitionRange } from '../../base/world.ts';
import { countRecords, createFileOnlySamples } from '../../engine/dataset/dataset.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { localData } from '../../models/core/save/metadata.ts';
import { withInitialRows } from '../../models/store/initial-rows.ts';
import type { Session, TrainedModel, TrainOutcome } from '../../models/core/model.ts';
import type { Metrics } from '../../models/core/options/options.ts';
import type { Predictions } from '../../models/core/predict/predictions.ts';
import { lockStep } from '../../models/core/train/run.ts';
import { computeMeanLoss, type CustomProgram } from '../../models/custom/define.ts';
import { metadataBuffer, readMetadata } from '../../models/custom/metadata.ts';
import { partsBuffer, type ReaderOptions } from '../../models/custom/reader.ts';
import { bufferAddress, sumPartitions, viewBufferF64 } from '../../models/custom/run-buffers.ts';
import { readRunRecord, recordBuffer, type RunRecord } from '../../models/custom/run-record.ts';
import { hasProbabilities, scoreSum, type ScorerOptions } from '../../models/custom/scorer.ts';
import { readPassCount, readPassTotals as sumsOf, type ReadRow } from '../../models/custom/sums.ts';
import { createTableReader } from '../../models/custom/trained-tables.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import type { ProgramSource } from '../../engine/runtime/plan.ts';
import type { RunHooks, RunResult } from '../../engine/supervisor/host.ts';
import { createRecommender } from '../../models/custom/recommend.ts';

/** Origin of a program: threads load it from there, and saved models record it. */
export type ProgramOrigin = {
  readonly source: Extract<ProgramSource, { readonly url: string }>;
  readonly userKernels: string | undefined;
  /** The path of the module, as given. */
  readonly path: string;
  /** Hash of the module's text. */
  readonly hash: string;
};

export type ProgramWithOrigin = { readonly program: AnyProgram; readonly origin: ProgramOrigin };
type Run = {
  readonly program: AnyProgram;
  readonly source: ProgramSource;
  readonly userKernels?: string | undefined;
  readonly data: Dataset;
  readonly options: unknown;
};

/** Runs a program on this host only, in lockstep. */
const runLocally = (
  { host, signal }: Session,
  { program, source, userKernels, data, options }: Run,
  hooks: Pick<RunHooks, 'onEvent'> = {},
): Promise<RunResult> =>
  host.run(
    program,
    {
      program: source,
      userKernels,
      canary: undefined,
      data,
      options,
      audit: false,
      seed: 1,
      partitions: defaultPartitionCount({ threads: [host.threads] }),
      policy: lockStep,
      local: true,
    },
    { signal, ...hooks },
  );

/** Hooks that forward the program's output. */
const forwardOutput = (session: Session) => ({ onEvent: session.onEvent.bind(session) });

/** Hosts take their rows by position, and `load` may read more than the job's files. @throws ERR_DATA if they disagree */
async function requireSameRows(
  comm: Communicator,
  { path }: ProgramOrigin,
  { rows, metadata = null }: Pick<Samples, 'rows' | 'metadata'>,
): Promise<void> {
  const hash = createHash('sha256').update(JSON.stringify(metadata)).digest('base64');
  const hosts = await comm.allGather({ rows, hash });
  const first = hosts[0]!;
  const rank = hosts.findIndex((host) => host.rows !== first.rows || host.hash !== first.hash);
  if (rank < 0) return;
  const actual =
    hosts[rank]!.rows === first.rows
      ? `the metadata of prepare differs between ranks 0 and ${rank}`
      : `rank 0 has ${first.rows} rows, and rank ${rank} has ${hosts[rank]!.rows}`;
  const rule = `${path}: load and prepare must give the same result on all hosts; ${actual}`;
  const remedy =
    'give each host the same copy of the files that they read, and seed their random numbers';
  throw new SystemError('ERR_DATA', `${rule}\n${remedy}`);
}

/**
 * Runs the reader of a program that reads its own files. The result counts all rows, but holds only the rows of this
 * host's partitions.
 */
export function runProgramReader(
  session: Session,
  { program, origin }: ProgramWithOrigin,
  { data, ...run }: { readonly data: Samples } & Omit<ReaderOptions, 'first' | 'last'>,
): Promise<Samples> {
  const { reader } = program;
  if (reader === undefined) return Promise.resolve(data);
  const { host, world } = session;
  const { partitions } = run;
  const options: ReaderOptions = {
    ...run,
    ...hostPartitionRange(world, partitions, world.rank),
  };
  return collective(world, 'rows', async (comm) => {
    const source = { ...origin.source, part: 'reader' as const };
    const done = await runLocally(
      session,
      { program: reader, source, data, options },
      forwardOutput(session),
    );
    const cells = viewBufferF64(session, done, partsBuffer);
    const loaded = Array.from({ length: partitions }, (_, part) => {
      return { rows: cells[2 * part]!, at: cells[2 * part + 1]! };
    });
    const metadata = readMetadata(host.arena, bufferAddress(done, metadataBuffer));
    const rows = sumBy(loaded, (part) => part.rows);
    if (world.size > 1) await requireSameRows(comm, origin, { rows, metadata });
    return { ...data, loaded, metadata, rows };
  });
}

type ScoringInput = { readonly trained: TrainedModel; readonly data: Dataset };

const listClasses = ({ facts }: TrainedModel) => facts.classes ?? [];

/** Predicts the rows of this host. */
function predictLocally(
  session: Session,
  { program, origin }: ProgramWithOrigin,
  { trained, data }: ScoringInput,
): Promise<RunResult> {
  const { scorer } = program;
  if (scorer === undefined) {
    const rule = `${origin.path} has no predict`;
    throw new SystemError('ERR_CONFIG', `${rule}\nwrite predict: ({ w }, row) => row.dot(w[0])`);
  }
  const options: ScorerOptions = {
    tensors: trained.tensors,
    options: trained.facts['options'],
    classes: listClasses(trained).length,
  };
  const { source, userKernels } = origin;
  const scoring = { program: scorer, source: { ...source, part: 'scorer' as const }, userKernels };
  return runLocally(
    session,
    { ...scoring, data: localData(data), options },
    forwardOutput(session),
  );
}

/** The recommendations of a program of ratings that has a `predict`. */
export const createProgramRecommender = ({ program, origin }: ProgramWithOrigin) =>
  createRecommender(async (session, options) => {
    const source = { ...origin.source, part: 'recommender' as const };
    const data = createFileOnlySamples([]);
    const run = { program: program.recommender!, source, data, options };
    return bufferAddress(await runLocally(session, run, forwardOutput(session)), 'lists');
  });

/** True if the model predicts classes, false if numbers. */
const hasClasses = (data: Dataset) => data.kind !== 'ratings' && data.classes.length > 0;

export async function evaluateProgram(
  session: Session,
  custom: ProgramWithOrigin,
  input: ScoringInput,
): Promise<Metrics> {
  const { data } = input;
  // Rows without labels have nothing to compare predictions with.
  if (data.kind === 'ratings' && data.areEvents === true) return {};
  if (data.kind === 'samples' && (data.labels === 'none' || data.unlabelled === true)) return {};
  const all = await collective(session.world, 'scores', async (comm) => {
    const done = await predictLocally(session, custom, input);
    return comm.allGather(sumPartitions(session, done, Object.keys(scoreSum).length));
  });
  // Every host has all ratings and has predicted them all, so one host's sums are enough.
  const shares = data.kind === 'ratings' ? all.slice(0, 1) : all;
  const total = (of: keyof typeof scoreSum) =>
    shares.reduce((sum, share) => sum + (share[scoreSum[of]] ?? 0), 0);
  const known = total('known');
  if (hasClasses(data)) return { accuracy: total('right') / known };
  const totalSquares = total('squares') - total('labels') ** 2 / known;
  const rmse = Math.sqrt(total('errors') / known);
  return { rmse, ...(totalSquares > 0 && { r2: 1 - total('errors') / totalSquares }) };
}

export async function predictWithProgram(
  session: Session,
  custom: ProgramWithOrigin,
  input: ScoringInput & { readonly probabilities: boolean },
): Promise<Predictions> {
  const { data, trained } = input;
  if (trained.facts.programHash !== custom.origin.hash) {
    session.warn(`${custom.origin.path} has changed since this model was trained`);
  }
  const done = await predictLocally(session, custom, input);
  const values = viewBufferF64(session, done, 'scores').subarray(0, countRecords(localData(data)));
  if (!hasClasses(data)) return { kind: 'numbers', values: Float32Array.from(values) };
  const classes = listClasses(trained);
  const predictions = { kind: 'classes', classes, best: Int32Array.from(values) } as const;
  if (!input.probabilities || !hasProbabilities(custom.program)) return predictions;
  const first = done.plan.buffers['probabilities']! / 4;
  const probabilities = session.host.arena.f32.slice(first, first + values.length * classes.length);
  return { ...predictions, probabilities };
}

type RunSummary = Pick<TrainOutcome, 'objective' | 'converged' | 'nIter' | 'metrics' | 'stalled'>;

/** If the loss grows by more than this factor in a pass, the cause is not rounding or batch noise. */
const growth = 1.01;

function readLastPasses(read: ReadRow): RunRecord {
  const nIter = readPassCount(read);
  const [now = {}, before] = [0, 1].map((back) => sumsOf(read, nIter - back));
  return { nIter, now, before };
}

/** The sums of the last pass, and whether the program's `stop` rule says it has converged. */
export function summarizeRun(
  session: Session,
  { model, schedule }: CustomProgram,
  done: RunResult,
): RunSummary {
  const { nIter, now, before, ...verdict } = schedule
    ? readRunRecord(session.host.arena, bufferAddress(done, recordBuffer))
    : readLastPasses(createTableReader(session, done));
  const objective = computeMeanLoss(now) ?? NaN;
  if (now['loss'] === 0 && now['rows'] === 0) {
    const problem = 'the objective is loss / rows, but ctx.sum counted no rows in the last pass';
    throw new SystemError('ERR_NOT_FINITE', `${problem}: train on more data`);
  }
  if (now['loss'] !== undefined && !Number.isFinite(objective)) {
    const rule = `the sum of losses must be finite, got ${now['loss']}`;
    throw new SystemError(
      'ERR_NOT_FINITE',
      `${rule}: decrease the learning rate, or scale the data`,
    );
  }
  const end = { nIter, objective, metrics: now };
  if (model.stop === undefined || before === undefined)
    return { ...end, converged: null, ...verdict };
  const isEnough = model.stop(now, before);
  // A `stop` rule like `before - now < little` also holds if the loss grows.
  const grew = (now['loss'] ?? 0) > growth * (before['loss'] ?? Infinity);
  if (!isEnough || !grew) return { ...end, converged: isEnough };
  session.warn(
    'the loss increased in the last pass: decrease the learning rate, or scale the data',
  );
  return { ...end, converged: false, stalled: 'divergence' };
}

/** The mean loss over all rows for the given tables. Computed by one pass whose changes are discarded. */
export async function computeLoss(
  session: Session,
  { program, origin }: { readonly program: CustomProgram; readonly origin: ProgramOrigin },
  { data, options }: { readonly data: Dataset; readonly options: object },
  tables: RunResult['plan']['tables'],
): Promise<number> {
  const { arena } = session.host;
  const initializers = tables.map(({ name, type, rowBytes, columns, at }) => {
    const cells = type === 'i32' ? arena.i32 : arena.f32;
    const rowOffset = (row: number) => (at + row * rowBytes) / 4;
    return [
      name,
      (row: number) => cells.subarray(rowOffset(row), rowOffset(row) + columns),
    ] as const;
  });
  const declared = initializers.filter(([name]) => !name.startsWith('#'));
  const all = await collective(session.world, 'losses', async (comm) => {
    const done = await runLocally(session, {
      program: withInitialRows(program.model.once!(), Object.fromEntries(declared)),
      source: origin.source,
      userKernels: origin.userKernels,
      data: localData(data),
      options: { ...options, passes: 1 },
    });
    return comm.allGather(sumsOf(createTableReader(session, done), 1) ?? {});
  });
  // Every host has all ratings and has visited them all, so one host's sums are enough.
  const shares = data.kind === 'ratings' ? all.slice(0, 1) : all;
  const sums = Object.keys(shares[0] ?? {}).map((name) => {
    return [name, shares.reduce((sum, share) => sum + (share[name] ?? 0), 0)] as const;
  });
  return computeMeanLoss(Object.fromEntries(sums)) ?? NaN;
}
