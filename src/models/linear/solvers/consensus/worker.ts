// The workers' side of the consensus solver. Every worker takes part in every phase.
import { splitRange } from '../../../../base/ranges.ts';
import { createRowReader } from '../../../../engine/dataset/rows/blocks.ts';
import { sumPartitions } from '../../../../engine/program/partition-sums.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { call } from '../../../core/parallel/call.ts';
import { hostOfWorker, rangeItems } from '../../../core/parallel/phases.ts';
import { unpackBytes } from '../../../core/parallel/rows.ts';
import {
  countDualBytes,
  dualsPieceName,
  findStageOutputs,
  getShape,
  listWorkingVectors,
  listStateVectors,
  type ConsensusOptions,
  type Merge,
  type Reply,
  type Round,
  type Work,
} from './layout.ts';
import {
  ascendReplica,
  computeInversePenalty,
  chunkRows,
  findRows,
  forEachChunk,
  initDuals,
  measureReplica,
  type Push,
  type WorkerState,
} from './replica.ts';

export function startWorker(ctx: Context<ConsensusOptions>): WorkerState {
  const { data, width } = getShape(ctx);
  return {
    work: ctx.arena.allocate(unpackBytes(data, 16 * width + 64)),
    sums: ctx.array('f64', 4 + width),
    rows: createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
    stage: 0,
  };
}

const listPartitions = ({ partitions, workers, worker }: Push) =>
  rangeItems(splitRange(partitions, workers, worker));

/** Sums a vector over all partitions into a buffer of every host. `fill` returns its partition's reply. */
function reduceVector(
  ctx: Push,
  { buffer, length }: { readonly buffer: string; readonly length: number },
  fill: (partition: number, at: number) => readonly number[],
): Reply {
  const reply: (readonly number[])[] = [];
  const vector = { type: 'f32', length } as const;
  const terms = sumPartitions(ctx, vector, (partition, at) => void reply.push(fill(partition, at)));
  ctx.allReduce({ ...vector, terms, into: ctx.buffer(buffer), sparse: true });
  return reply;
}

/** Opens the rows, and sums each column's stiffness. Replies with Σ c ‖x‖². */
function open(ctx: Push): Reply {
  const { d } = getShape(ctx);
  return reduceVector(ctx, { buffer: 'stiffness', length: d }, (partition, out) => {
    ctx.state.rows.open(findRows(ctx, partition));
    ctx.pieces(dualsPieceName).make(partition, countDualBytes(ctx, partition));
    let norms = 0;
    forEachChunk(ctx, partition, ({ count, directory, costs }) => {
      norms += ctx.kernels.consensus_stiffness(count, directory, costs, out);
    });
    return [norms];
  });
}

/** This worker's index among those of its host, and their number. */
function locateOnHost(ctx: Push) {
  const { first, last } = ctx.hosts[hostOfWorker(ctx, ctx.worker)]!;
  return { member: ctx.worker - first, members: last - first };
}

function begin(ctx: Push): Reply {
  for (const partition of listPartitions(ctx)) initDuals(ctx, partition);
  if (locateOnHost(ctx).member > 0) return [];
  const listVectors = ctx.state.stage === 0 ? listStateVectors : listWorkingVectors;
  const vectors = { ...listVectors(ctx), change: getShape(ctx).length * 4 };
  for (const [name, bytes] of Object.entries(vectors)) ctx.arena.wipe(ctx.buffer(name), bytes);
  return [];
}

/** Runs a round, and merges its changes in the same clock. Replies with the replicas' two sums, then the merge's two. */
function ascend(ctx: Push, round: Round): Reply {
  const vector = { buffer: 'change', length: getShape(ctx).length };
  const reply = reduceVector(ctx, vector, (partition, change) =>
    ascendReplica(ctx, partition, { round, change }).concat(0, 0),
  );
  ctx.afterCollectives(() => [...reply, ...merge(ctx, round.merge).map((sums) => [0, 0, ...sums])]);
  return [];
}

/** The vectors are merged in this many chunks, so that their sums do not depend on the number of threads. */
const mergeChunks = 32;

/** Every host merges the whole vectors. The first host replies with ‖w‖² and ‖w − u‖². */
function merge(ctx: Push, steps: Merge): Reply {
  const { buffer, state } = ctx;
  const { d, width } = getShape(ctx);
  const { member, members } = locateOnHost(ctx);
  const args = {
    ...steps,
    d,
    width,
    inverse: computeInversePenalty(ctx),
    replicas: ctx.partitions,
    stiffness: buffer('stiffness'),
    change: buffer('change'),
    implied: buffer('implied'),
    weights: buffer('weights'),
    velocity: buffer('velocity'),
    start: buffer('start'),
    steps: buffer('steps'),
    sums: state.sums.byteOffset,
  };
  const reply = rangeItems(splitRange(mergeChunks, members, member)).map((chunk) => {
    ctx.poll();
    const { first, last } = splitRange(Math.ceil(((d + 1) * width) / 4), mergeChunks, chunk);
    state.sums.fill(0);
    call(ctx, 'consensus_merge', { ...args, first: 4 * first, last: 4 * last });
    return [state.sums[0]!, state.sums[1]!];
  });
  return hostOfWorker(ctx, ctx.worker) === 0 ? reply : [];
}

/** Every host copies the weights of a stage to their columns of the solution. */
function store(ctx: Push): Reply {
  const { d, width, allOutputs } = getShape(ctx);
  const classes = findStageOutputs(ctx, ctx.state.stage);
  const { member, members } = locateOnHost(ctx);
  const { first, last } = splitRange(d + 1, members, member);
  const from = ctx.buffer('weights') + first * width * 4;
  const to = ctx.buffer('solution') + (first * allOutputs + classes.first) * 4;
  const bytes = (classes.last - classes.first) * 4;
  ctx.kernels.rows_repack(last - first, bytes, width * 4, allOutputs * 4, from, to);
  return [];
}

export function pushConsensus(ctx: Push, work: Work): Reply {
  if ('stage' in work) ctx.state.stage = work.stage;
  if (work.kind === 'store') return store(ctx);
  if (work.kind === 'ascend') return ascend(ctx, work);
  if (work.kind === 'merge') return merge(ctx, work);
  if (work.kind === 'open') return open(ctx);
  if (work.kind === 'begin') return begin(ctx);
  return listPartitions(ctx).map((partition) => measureReplica(ctx, partition));
}
