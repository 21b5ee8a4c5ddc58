// Runs the solver of models with a margin, and reads its results.
import { partitionsFor, type World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { leasedBytes } from '../../../engine/dataset/rows/file-blocks.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../core/model.ts';
import type { Learnt } from '../../core/learnt.ts';
import { bufferBytes, type Sketched } from '../../core/needs.ts';
import { bufferOf, run } from '../../core/run.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { blocksTogether } from '../solvers/dual-svm/ascent.ts';
import { results, type MarginOptions } from '../solvers/dual-svm/layout.ts';
import { marginSolve } from '../solvers/dual-svm/program.ts';
import { chooseSvmSolver } from '../solvers/choose.ts';

/** A tighter tolerance changes held-out scores by only about 0.1 %, measured on a9a and on generated data. */
export const defaultTolerance = 1e-3;
export const defaultPasses = 1000;

export type Asked = Pick<TrainRequest<Samples>, 'data' | 'seed' | 'audit'> & {
  readonly passes: number | undefined;
  readonly tolerance: number | undefined;
  readonly partitions: number | undefined;
};
export type Own = Omit<MarginOptions, 'tolerance' | 'passes'>;

/**
 * Number of partitions. A single host defaults to one, which needs by far the fewest passes; its threads divide the
 * classes instead. On several hosts, the partitions must match how the rows were distributed.
 */
const cutOf = (world: World, { partitions }: Asked): number =>
  partitions ?? (world.size > 1 ? partitionsFor(world) : 1);

/** Bytes that a training on one host allocates beside its data. */
export function marginNeeds(
  sketched: Sketched,
  own: Pick<Own, 'task' | 'squared'> & { readonly folds?: number },
): number {
  const { folds = 0, ...options } = own;
  const { data, threads } = sketched;
  const of = (fold: object) =>
    bufferBytes(marginSolve, sketched, { options: { ...options, ...fold }, partitions: 1 });
  const calibration = folds > 0 ? folds * of({ fold: { own: 0, of: folds } }) : 0;
  const leased = data.spill === undefined ? 0 : leasedBytes(data, threads * blocksTogether);
  return momentBytes(sketched) + of({}) + calibration + leased;
}

export async function solveMargin(session: Session, asked: Asked, own: Own) {
  const { data, seed, audit, tolerance = defaultTolerance, passes = defaultPasses } = asked;
  if ((await chooseSvmSolver(session, data, own)) === 'newton') {
    const { solveSquares } = await import('./squares.ts');
    return solveSquares(session, { ...asked, tolerance, passes }, own);
  }
  if (audit) session.warn(nothingToAudit);
  const options: MarginOptions = { ...own, tolerance, passes };
  const partitions = cutOf(session.world, asked);
  const done = await run(session, marginSolve, { data, seed, audit, options, partitions });
  const { wrong, ...known } = results.read(session, done);
  const converged = known.gap <= tolerance;
  return {
    found: { run: done, ...known, tolerance, converged } satisfies Partial<Learnt>,
    out: bufferOf(done, 'out'),
    wrong,
    held: bufferOf(done, 'held'),
    costs: bufferOf(done, 'costs'),
  };
}
