// Chooses the solver of a linear model. Each solver has a folder beside this file.
//
//   newton          smooth losses with L1, L2 or both: logistic, and elastic-net with --loss. The only solver that
//                   shards its per-column vectors over hosts, so the others hand it wide sparse data on several hosts
//   working-set     lasso and elastic-net: coordinate descent on the Gram matrix of the variables that matter,
//                   or OWL-QN on the rows if they are many
//   dual-svm        svm and svr: dual coordinate ascent, with half the time and memory of newton on one host
//   consensus       svm and svr with squared loss, and mlr, on large sparse data: parallel dual ascent with a few
//                   all-reduces a pass. If it stalls, one of the others takes over
//   softmax-batch   mlr with three or more classes
//   sgd             mlr --solver sgd: the paper's data-parallel program, under bounded staleness
//   scheduled-cd    --updates independent: the paper's model-parallel program, for comparing schedules
//
// The last two run only when an option names them. A resumed job keeps the solver that wrote its checkpoint.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import {
  shouldShardL1,
  hasShardedVectors,
  countTrainingHosts,
  isCheckpointSharded,
  computeMeanNorm,
  maxMeanNorm,
  maxEntriesPerColumn,
} from '../shared/sharding-policy.ts';
import {
  consensusProgramName,
  getShape,
  vectorLimits,
  type ConsensusOptions,
} from './consensus/layout.ts';
import { canShardVectors, isVeryWide, largeData, maxNarrowColumns } from './newton/layout.ts';
import type { LassoOptions } from './working-set/layout.ts';

/** Folds, scaled columns and other schedules need the whole vectors on every host. */
export function canShardLasso(
  hosts: number,
  data: Samples,
  { folds, standardize, schedule }: LassoOptions,
): boolean {
  const isPlain = folds === 0 && !standardize && schedule === 'dynamic';
  return isPlain && shouldShardL1(hosts, data) && canShardVectors(data);
}

export function chooseLassoSolver(
  session: Session,
  data: Samples,
  options: LassoOptions,
): 'newton' | 'working-set' {
  const isSharded =
    isCheckpointSharded(session) ?? canShardLasso(countTrainingHosts(session), data, options);
  return isSharded ? 'newton' : 'working-set';
}

/** True if a softmax is large, and the data has few entries for each weight: merging then costs as much as the ascent. */
export function hasManyWeights(data: Samples): boolean {
  const weights = data.columns * getShape({ data, options: { loss: 'softmax' } }).width;
  const maxWeights = Math.max(vectorLimits.smallWeights, data.nonzeros / maxEntriesPerColumn);
  return data.storage === 'csr' && weights > maxWeights;
}

/**
 * With a weight for each entry, a softmax's whole vectors still take half the memory of sharded ones on two hosts.
 * Only sharded vectors shrink with more hosts, so whole ones are limited to about 700 MB.
 */
const maxReplicatedWeights = 1 << 24;

/** Entries per column that suffice for large data: under a weak penalty, other solvers take four times the passes. */
const minLargeDataEntries = 8;

/** With sample weights, softmax-batch has only its descent, which takes several times as long. */
const lacksSerialAscent = ({ weights }: Samples, loss: ConsensusOptions['loss']): boolean =>
  loss === 'softmax' && weights !== undefined;

/**
 * True if the consensus solver suits the shape of the data. Every host holds and merges whole vectors, so these must be
 * small beside the rows. A single host takes it only for rows in memory. With several outputs it prefers a serial ascent,
 * whose work its threads already share.
 */
export function fitsConsensus(
  data: Samples,
  loss: ConsensusOptions['loss'],
  hosts: number,
): boolean {
  const { storage, spill, columns, nonzeros } = data;
  if (storage !== 'csr' || columns <= maxNarrowColumns) return false;
  const { allOutputs, width } = getShape({ data, options: { loss } });
  const canReplicate = hosts > 1 && columns * width <= Math.min(nonzeros, maxReplicatedWeights);
  if (loss === 'softmax' && hasManyWeights(data) && !canReplicate) return false;
  const isLarge = nonzeros >= largeData.entries;
  const minEntries = isLarge ? minLargeDataEntries : maxEntriesPerColumn;
  if (nonzeros < minEntries * columns) return false;
  if (hosts > 1) return isLarge || isVeryWide(data);
  return isLarge && spill === undefined && (allOutputs === 1 || lacksSerialAscent(data, loss));
}

/** The consensus solver computes in f32, which cannot certify a smaller gap. */
const minConsensusTolerance = 1e-5;

/** Below this mean ‖x‖²/nλ a serial ascent ends within a few passes, fewer than the consensus solver needs. */
const minSingleHostNorm = 0.1;

/** True if the consensus solver runs first. It starts from duals, so it cannot use a warm start. */
export async function shouldTryConsensus(
  session: Session,
  data: Samples,
  problem: Pick<ConsensusOptions, 'loss' | 'lambda' | 'tolerance'> & { readonly from?: unknown },
): Promise<boolean> {
  const resumed = session.keeping?.next;
  if (resumed !== undefined) return resumed.program === consensusProgramName;
  if (problem.from !== undefined || problem.tolerance < minConsensusTolerance) return false;
  const hosts = countTrainingHosts(session);
  if (!fitsConsensus(data, problem.loss, hosts)) return false;
  const meanNorm = await computeMeanNorm(session, data, problem.lambda);
  const isSerialFaster =
    hosts === 1 && meanNorm < minSingleHostNorm && !lacksSerialAscent(data, problem.loss);
  return meanNorm <= maxMeanNorm && !isSerialFaster;
}

/**
 * The hinge loss is not smooth, so it always takes dual ascent. Passing that solver's weights from host to host does
 * not work: with rows in that order it needs many times the passes.
 */
export async function chooseSvmSolver(
  session: Session,
  data: Samples,
  { squared, lambda }: { readonly squared: boolean; readonly lambda: number },
): Promise<'newton' | 'dual-svm'> {
  return squared && (await hasShardedVectors(session, data, lambda)) ? 'newton' : 'dual-svm';
}

/** `isBinary`: two classes that one vector of log odds fits faster. `method` other than auto names softmax-batch. */
export async function chooseSoftmaxSolver(
  session: Session,
  data: Samples,
  options: { readonly method: string; readonly lambda: number; readonly isBinary: boolean },
): Promise<'newton' | 'softmax-batch'> {
  if (options.method !== 'auto') return 'softmax-batch';
  // Earlier releases trained two classes with softmax-batch, too.
  if (options.isBinary && session.keeping?.next?.program !== 'mlr-batch') return 'newton';
  return (await hasShardedVectors(session, data, options.lambda)) ? 'newton' : 'softmax-batch';
}
