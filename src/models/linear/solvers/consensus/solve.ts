// Runs the consensus solver (program.ts), and reads its results.
import { sumBy } from '../../../../base/lists.ts';
import { defaultPartitionCount, singleHostWorld } from '../../../../base/world.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { leasedBytes } from '../../../../engine/dataset/rows/file-blocks.ts';
import { withShuffledRows } from '../../../../data/shuffle/samples.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../../core/model.ts';
import { bufferAddress, run } from '../../../core/run.ts';
import { countTreeVectors, type SizeEstimate } from '../../../core/size-estimate.ts';
import type { InitialWeights } from '../../../core/warm-start-checks.ts';
import { residentBlocks } from '../../shared/replicas.ts';
import {
  describeSolution,
  dualsPieceName,
  getShape,
  listConsensusBuffers,
  results,
  type ConsensusOptions,
} from './layout.ts';
import { consensusProgram } from './program.ts';
import { chooseRowOrder } from './row-order.ts';

type Request = Pick<TrainRequest<Samples>, 'data' | 'seed' | 'audit' | 'partitions'>;

/** Replicas on a single host. More could use more threads, but need more passes than a serial ascent on text. */
const singleHostReplicas = 4;

/** Several hosts must use the partitions that their rows were split by. A resumed run keeps those of its checkpoint. */
function countReplicas({ world, keeping }: Pick<Session, 'world' | 'keeping'>): number {
  if (world.size > 1) return defaultPartitionCount(world);
  const saved = keeping?.next?.parts.filter((name) => name.split(' ')[0] === dualsPieceName);
  return saved?.length ?? singleHostReplicas;
}

/** Bytes that the solver allocates on one host. */
export function estimateConsensusBytes(
  estimate: SizeEstimate,
  loss: ConsensusOptions['loss'],
): number {
  const { data, threads, workers = threads, hosts = 1 } = estimate;
  const problem = { data, options: { loss } };
  const { n, length, dualBytes } = getShape(problem);
  const partitions = countReplicas({ world: { ...singleHostWorld(workers), size: hosts } });
  // The all-reduce stages about two more vectors.
  const vectors = countTreeVectors(estimate, partitions) + (hosts > 1 ? 2 : 0);
  const buffers = listConsensusBuffers(problem).reduce((sum, { bytes }) => sum + bytes, 0);
  const leased = data.spill === undefined ? 0 : leasedBytes(data, threads * residentBlocks);
  return buffers + leased + vectors * length * 4 + Math.ceil(n / hosts) * dualBytes;
}

/** Removes the padding from the weights at `at`, in place. */
export function packConsensusWeights(
  { host }: Session,
  problem: Parameters<typeof getShape>[0],
  at: number,
): InitialWeights {
  const { d, stages, allOutputs: outputs, width } = getShape(problem);
  if (stages === 1 && width > outputs)
    host.kernels.rows_repack(d + 1, outputs * 4, width * 4, outputs * 4, at, at);
  return { weights: at, intercept: at + d * outputs * 4 };
}

/** What a stalled run leaves to the next solver: the passes that it used, and its weights unless they have diverged. */
export type Handover = { readonly passes: number; readonly from?: InitialWeights };

/**
 * Returns a `solution`, or a `handover` if the solver stalls. `at` is the address of the f32 weights: a row for each column, then the intercepts. Rows may be padded
 * to a multiple of 4: see `packConsensusWeights`.
 */
export async function solveConsensus(
  session: Session,
  { data, seed, audit, partitions = countReplicas(session) }: Request,
  options: ConsensusOptions,
) {
  const {
    host: { arena, threads },
    world,
  } = session;
  const sizes = { data, threads, workers: sumBy(world.threads), hosts: world.size };
  const solverBytes = estimateConsensusBytes(sizes, options.loss);
  const order = await chooseRowOrder(session, data, { solverBytes, loss: options.loss });
  if (order === 'handover') return { handover: { passes: 0 } as Handover };
  const { name, bytes } = describeSolution({ data, options });
  const mark = arena.mark();
  const train = (rows: Samples) =>
    run(session, consensusProgram, { data: rows, seed, audit, options, partitions });
  const runResult = await (order === 'shuffle'
    ? withShuffledRows({ arena, world, data, seed }, train)
    : train(data));
  const { stalled, ...summary } = results.read(session, runResult);
  if (audit && stalled === 0) session.warn(nothingToAudit);
  arena.release(mark);
  const [at, weights] = [arena.allocate(bytes), bufferAddress(runResult, name)];
  arena.u8.copyWithin(at, weights, weights + bytes);
  if (stalled === 0) return { solution: { ...summary, run: runResult, at } };
  const from = summary.gap < 1 && { from: packConsensusWeights(session, { data, options }, at) };
  const handover: Handover = { passes: summary.passes, ...from };
  return { handover };
}
