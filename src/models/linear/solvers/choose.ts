// Chooses the solver of a linear model. Each solver has a folder beside this file.
//
//   newton          smooth losses with L1, L2 or both: logistic, and elastic-net with --loss. The only solver that
//                   shards its per-column vectors over hosts, so the others hand it wide sparse data on several hosts
//   working-set     lasso and elastic-net: coordinate descent on the Gram matrix of the variables that matter,
//                   or OWL-QN on the rows if they are many
//   dual-svm        svm and svr: dual coordinate ascent, with half the time and memory of newton on one host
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
} from '../shared/sharding-policy.ts';
import { canShardVectors } from './newton/layout.ts';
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
