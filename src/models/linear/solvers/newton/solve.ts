// Runs the solver of logistic regression and of other smooth losses (program.ts), and reads its results.
import { SystemError } from '../../../../base/errors.ts';
import { partitionsFor, soloWorld, type World } from '../../../../base/world.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { Learnt } from '../../../core/learnt.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../../core/model.ts';
import type { PathPoint } from '../../../core/options.ts';
import { bufferBytes, type Sketched } from '../../../core/needs.ts';
import { bufferOf, run } from '../../../core/run.ts';
import { momentBytes } from '../../../core/parallel/moments.ts';
import { areShared, columnsMin, hostsOf, wasSpread } from '../../shared/several-hosts.ts';
import { scaledBytes } from '../../shared/scaled-rows.ts';
import { spreadBytes } from '../../shared/spread.ts';
import {
  canSpread,
  facts,
  isMargin,
  lanesOf,
  namesOf,
  narrowMax,
  outBytes,
  results,
  spreadMin,
  widthOf,
  type LogisticOptions,
} from './layout.ts';
import { logisticSolve } from './program.ts';

type Request = Pick<TrainRequest<Samples>, 'data' | 'seed' | 'audit' | 'partitions'>;

type Kind = Pick<LogisticOptions, 'alpha'> & Partial<LogisticOptions>;

/**
 * Number of partitions. Several hosts must use the partitions that their rows were split by. A single host uses the
 * same number, to get the same bits. It uses fewer if each partition needs much memory: for the Gram matrix with L1, or
 * for whole vectors over many columns.
 */
function cutOf(world: World, data: Samples, { alpha, isSpread = false }: Kind): number {
  const isLight =
    alpha > 0 ? data.columns < narrowMax : data.columns < spreadMin || canSpread(data);
  return world.size > 1 || isSpread || isLight ? partitionsFor(world) : lanesOf(data);
}

/** True if a new run splits its vectors by partition. With L1 on one host, unsplit is faster (block.ts, cycles.ts). */
function spreads(
  { hosts, partitions }: Readonly<Record<'hosts' | 'partitions', number>>,
  data: Samples,
  { alpha, schedule = 'dynamic', classes, loss }: Kind,
): boolean {
  if (!canSpread(data)) return false;
  if (alpha > 0) return areShared(hosts, data) && schedule === 'dynamic';
  // mlr and svm use this solver only with spread vectors: for whole vectors they have their own solvers.
  if (classes !== undefined || isMargin(loss)) return true;
  // Spreading takes more clocks. It pays off if full-length vectors per partition would take more memory than the data.
  return data.columns >= columnsMin || 2 * partitions * data.columns > data.nonzeros;
}

/** Bytes that a training by the solver allocates on one host. */
export function lossesNeed(
  sketched: Sketched,
  asked: Pick<LogisticOptions, 'alpha' | 'path' | 'intercept' | 'classes'> & {
    readonly standardize: boolean;
  },
): number {
  const { data, threads, hosts = 1 } = sketched;
  const world = soloWorld(threads);
  const isSpread = spreads({ hosts, partitions: partitionsFor(world) }, data, asked);
  const options = { ...asked, isSpread };
  const partitions = cutOf(world, data, options);
  const [vectors, width] = [namesOf(options).names.length, widthOf(options)];
  const spread = options.isSpread ? spreadBytes(data, { vectors, width, partitions, hosts }) : 0;
  const scales = asked.standardize ? momentBytes(sketched) : 0;
  return (
    scales +
    scaledBytes(data, asked) +
    spread +
    bufferBytes(logisticSolve, sketched, { options, partitions })
  );
}

/** Results of the last λ. With `machines` (one binary classifier per class) they cover all of them. */
export type Solved = Pick<Learnt, 'run' | 'passes' | 'stalled'> & {
  readonly objective: number;
  /** Relative duality gap: an upper bound on (objective − optimum) / objective. */
  readonly gap: number;
  readonly tolerance: number;
  /** True if every λ, or machine, converged. */
  readonly converged: boolean;
  /** Address of the f32 weights, which are followed by the intercept. */
  readonly at: number;
  readonly nonzeros: number;
  /** Total weight of the misclassified rows. */
  readonly wrong: number;
  readonly values: readonly PathPoint[];
};

/** Default options: the L2 penalty, a single λ, and equal class weights. */
const usual = {
  alpha: 0,
  lambdaRatio: 0,
  path: 0,
  pathRatio: 1,
  schedule: 'dynamic',
  classWeights: [1, 1],
} as const;
type Usual = keyof typeof usual;
type Asked = Omit<LogisticOptions, Usual | 'isSpread'> & Partial<Pick<LogisticOptions, Usual>>;

export async function solveLosses(
  session: Session,
  request: Request,
  asked: Asked,
): Promise<Solved> {
  const { data, seed, audit } = request;
  const given = { ...usual, ...asked };
  const was = wasSpread(session);
  const { partitions = cutOf(session.world, data, { ...given, isSpread: was === true }) } = request;
  const isSpread = was ?? spreads({ hosts: hostsOf(session), partitions }, data, given);
  if (isSpread && data.spill !== undefined) {
    const rule =
      '--checkpoint: the state is of a training with its rows in memory, and they are on disk now';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}\ngive it as much memory as before, or begin anew with --fresh`,
    );
  }
  const options: LogisticOptions = { ...given, isSpread };
  if (audit) session.warn(nothingToAudit);
  const done = await run(session, logisticSolve, { data, seed, audit, options, partitions });
  const { passes, wrong, solved, exhausted } = results.read(session, done);
  const { tolerance, scale, path, machines } = options;
  const values = Array.from({ length: solved }, (_, row) => facts.read(session, done, row));
  const at = bufferOf(done, 'out');
  // Spread vectors lie behind the weights. Later steps, which copy the weights, use their memory again.
  if (isSpread) session.host.arena.release(align(at + outBytes({ data, options }), 16));
  const last = machines === undefined ? values.slice(-1) : values;
  const sum = (name: 'objective' | 'gap' | 'nonzeros') =>
    last.reduce((all, value) => all + value[name], 0);
  const objective = sum('objective');
  const converged =
    values.length === (machines ?? Math.max(1, path)) &&
    values.every((value) => value.gap <= tolerance * (scale ?? value.objective));
  const stalled = !converged && exhausted === 0;
  return {
    run: done,
    objective,
    gap: objective > 0 ? sum('gap') / objective : 0,
    tolerance,
    converged,
    passes,
    ...(stalled && { stalled: 'rounding' }),
    at,
    nonzeros: sum('nonzeros'),
    wrong,
    values,
  };
}
