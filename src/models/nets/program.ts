// Training of a network by mini-batches on the parameter server. A step has two phases, so that the threads of a host
// compute one gradient together:
//
//   phase of a pass    a member of a worker group (worker-group.ts)
//   0                  shuffles the rows, if it is the first member; keeps the best weights
//   2 s + 1            forward and backward pass over its rows of the batch; buffers keep activations and gradients
//   2 s + 2            updates its rows of the weights: in place, or by inc(step(aᵀ D))
//   two a window       for rows in a file (spill.ts): reads its part of the window, and shuffles it
//   last               computes the loss of its held-out rows; with --eval-metric there is another phase, for the metric
//
// Several hosts take local steps, and a clock has many phases as its stages (rounds.ts). On one host it has several steps.
// With --partitions and with AdaRevision each phase is a clock. A gradient is bit-identical for any number of threads: each
// of its sums goes over the batch in the order of the rows.
import { upTo } from '../../base/lists.ts';
import type { PartitionWork, TableSpec } from '../../engine/program/program.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { resolveSlot } from '../../engine/dataset/rows/windows.ts';
import { beginPass, computeGradients, evaluatePass } from './clocks.ts';
import { tableBytes, tableRows, type Layer } from './network.ts';
import { getReducer, countOptimizerSlots } from './optimizer.ts';
import { lossTableSpec } from './pass-loss.ts';
import { loadReplica, mergeReplica, sendChanges } from '#node/models/nets/replica';
import { countLocalClocks, listStages, type PassShape, type Stage } from './rounds.ts';
import { updateWeights } from './step.ts';
import {
  countPhases,
  countSlots,
  deriveStepSeed,
  netBuffers,
  createTrainState,
  layerTableName,
  createWorkerContext,
  ownsTables,
  velocityBytes,
  type NetOptions,
  type NetSetup,
  type TrainState,
  type WorkerContext,
  type NetBuffers,
} from './state.ts';
import { recordStopMetric } from './stop-by.ts';
import { loadWindow, shuffleWindow } from '#node/models/nets/spill';
import { defineTypedProgram } from '../core/solver/typed-program.ts';

type Initial = NonNullable<TableSpec['initial']>;

/** Initial weights are uniform, in a range that keeps the variance of signals through the layers (He et al. 2015). */
const randomInitializer =
  ({ inputs, units, normed, activation, own }: Layer): Initial =>
  (row, prng) => {
    const width = Math.sqrt((activation === 'none' ? 3 : 6) / (own?.inputs ?? inputs));
    if (row < inputs || own !== undefined) {
      // A loop, as Float32Array.from takes four times as long, and wide tables have millions of weights.
      const weights = new Float32Array(units);
      for (let i = 0; i < units; i++) weights[i] = width * (2 * prng.uniform() - 1);
      return weights;
    }
    const isOne = normed && (row === inputs + 1 || row === inputs + 3);
    return new Float32Array(units).fill(isOne ? 1 : 0);
  };

/** The weights are 0, and the biases are `outputs`. */
const constantInitializer =
  ({ inputs, units }: Layer, outputs: readonly number[]): Initial =>
  (row) =>
    row === inputs ? Float32Array.from(outputs) : new Float32Array(units);

/** Undefined without local steps. */
function describePass(setup: NetSetup): PassShape | undefined {
  const { localSteps } = setup.options;
  return localSteps && { ...localSteps, slots: countSlots(setup), phases: countPhases(setup) };
}

/** Steps that write no deltas need only a barrier between their phases, which costs less than a clock. */
const ownedPhasesPerClock = 32;

/** Without local steps: the phases of the steps of a pass, how many of them a clock has, and the number of these clocks. */
function groupStepPhases(setup: NetSetup) {
  const phases = 2 * countSlots(setup);
  const size = ownsTables(setup.options) ? ownedPhasesPerClock : 1;
  return { phases, size, clocks: Math.ceil(phases / size) };
}

export function passClocks(setup: NetSetup): number {
  const shape = describePass(setup);
  if (shape) return countLocalClocks(shape);
  const { phases, clocks } = groupStepPhases(setup);
  return countPhases(setup) - phases + clocks;
}

function listClockStages(clock: number, setup: NetSetup): readonly Stage[] {
  const [shape, at] = [describePass(setup), clock % passClocks(setup)];
  if (shape) return listStages(shape, at);
  if (at === 0) return [0];
  const { phases, size, clocks } = groupStepPhases(setup);
  if (at > clocks) return [at - clocks + phases];
  const done = (at - 1) * size;
  return upTo(Math.min(size, phases - done)).map((i) => 1 + done + i);
}

function runPhase(worker: WorkerContext, pass: number, phase: number): void {
  const { ctx } = worker;
  if (phase === 0) return beginPass(worker, pass);
  const evaluationPhase = 1 + 2 * countSlots(ctx);
  // Evaluation only serves to compare passes.
  if (phase >= evaluationPhase && ctx.options.maxIter === 1) return;
  if (phase === evaluationPhase) return evaluatePass(worker, pass);
  if (phase > evaluationPhase) return recordStopMetric(worker, pass);
  const slot = resolveSlot(ctx.data as Samples, ctx.state.steps, Math.floor((phase - 1) / 2));
  const isFirst = phase % 2 === 1;
  if ('window' in slot) {
    if (isFirst) loadWindow(worker, pass, slot.window);
    else shuffleWindow(worker, pass, slot.window);
  } else if (isFirst) computeGradients(worker, slot.step, deriveStepSeed(worker, pass, phase));
  else updateWeights(worker, pass, slot.step);
}

export const netTrain = defineTypedProgram<NetOptions, NetBuffers, PartitionWork, TrainState>({
  name: 'net-train',

  tables({ options }) {
    const { net, localSteps, nIterNoChange, maxIter, baseline } = options;
    const reducer = getReducer(options);
    const layers = net.layers.flatMap((layer, l): TableSpec[] => {
      const spec: TableSpec = {
        name: layerTableName(l),
        rows: tableRows(layer),
        columns: layer.units,
        initial:
          baseline && l === net.layers.length - 1
            ? constantInitializer(layer, baseline)
            : randomInitializer(layer),
        access: ownsTables(options) ? 'owned' : 'snapshot',
        ...(reducer && { reducer }),
        ...(localSteps && { staleness: Math.min(1, localSteps.overlapSteps) }),
      };
      return spec.rows === 0 ? [] : [spec];
    });
    return nIterNoChange > 0 ? [...layers, lossTableSpec(maxIter)] : layers;
  },

  buffers: netBuffers,
  deltaBytes({ options }) {
    // With local steps, one clock may both restore the best weights and send a round.
    const copies = ownsTables(options) ? 0 : options.localSteps ? 2 : 1;
    return copies * tableBytes(options.net) + 2 ** 20;
  },

  clocks: (setup) => setup.options.maxIter * passClocks(setup),
  passClocks,
  canRepartition: ({ options }) => options.together,
  checkpoint({ options, partitions }) {
    const weights = tableBytes(options.net);
    const groupCount = options.together ? 1 : partitions;
    return {
      moments: groupCount * weights * countOptimizerSlots(options),
      velocity: velocityBytes(options),
      best: weights,
    };
  },
  /** Hosts wait for each other to choose the best pass, and to evaluate the average of their replicas. */
  barrier(clock, setup) {
    const count = passClocks(setup);
    const isLast = clock % count === count - 1;
    return clock % count === 0 || (isLast && setup.options.localSteps !== undefined);
  },
  hostLockstep: ({ options }) => options.together,
  stages: (clock, setup) => listClockStages(clock, setup).length,

  start(ctx) {
    // Cleared here, before a checkpoint is restored, because one of fewer hosts has no velocity.
    const { velocity } = ctx.buffers;
    const isFirst = ctx.hosts.some(({ first }) => first === ctx.worker);
    if (isFirst) ctx.arena.wipe(velocity.byteOffset, velocity.byteLength);
    return createTrainState(ctx);
  },

  push(ctx, { partition, clock, stage: index = 0 }) {
    const count = (ctx.state.passClocks ??= passClocks(ctx));
    const [pass, at] = [Math.floor(clock / count), clock % count];
    const worker = createWorkerContext(ctx, partition);
    if (index === 0) ctx.state.stages = listClockStages(clock, ctx);
    const stage = ctx.state.stages[index]!;
    if (typeof stage === 'number') runPhase(worker, pass, stage);
    else if (stage === 'merge') mergeReplica(worker);
    else if (stage === 'send')
      sendChanges(worker, at === count - 2, clock / (count * ctx.options.maxIter));
    // When a later pass begins, the replica is up to date, and the tables may have a faster host's next round.
    else if (at > 0 || !ctx.state.hasReplica) loadReplica(worker);
  },
});
