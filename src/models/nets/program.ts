// Training of a network by mini-batches on the parameter server. A step takes two clocks, so that the threads of a
// host compute one gradient together:
//
//   clock of a pass    a member of a worker group (worker-group.ts)
//   0                  shuffles the rows, if it is the first member; keeps the best weights
//   2 s + 1            forward and backward pass over its rows of the batch; buffers keep activations and gradients
//   2 s + 2            updates its rows of the weights: inc(step(aᵀ D)), or in place if no other host has them
//   two a window       for rows in a file (spill.ts): reads its part of the window, and shuffles it
//   one more           if hosts exchange factors (factors.ts): applies steps of other hosts that were late
//   last               computes the loss of its held-out rows; with --stop-by there is another clock, for the metric
//
// A gradient has the same bits for any number of threads: each of its sums goes over the batch in the order of the
// rows. Threads of a host go from clock to clock together; staleness is only between hosts, or with --partitions
// between partitions.
import { defineProgram, type PartitionWork, type TableSpec } from '../../engine/program/program.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { resolveSlot } from '../../engine/dataset/rows/windows.ts';
import { beginPass, computeGradients, evaluatePass } from './clocks.ts';
import { applyArrivedFactors } from './exchange.ts';
import { factorTables, peerStateBytes, factorTableName } from './factors.ts';
import { tableBytes, tableRows, type Layer } from './network.ts';
import { getReducer, countOptimizerSlots } from './optimizer.ts';
import { lossTableSpec } from './pass-loss.ts';
import { updateWeights } from './step.ts';
import {
  firstClockAfterSteps,
  netBuffers,
  hasLateFactors,
  createTrainState,
  passClocks,
  layerTableName,
  createWorkerContext,
  type NetOptions,
  type TrainState,
} from './state.ts';
import { recordStopMetric } from './stop-by.ts';
import { loadWindow, shuffleWindow } from './spill.ts';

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

export const netTrain = defineProgram<NetOptions, PartitionWork, TrainState>({
  name: 'net-train',

  tables({ options, hosts }) {
    const reducer = getReducer(options);
    const { net, inPlace, factors } = options;
    const layers = options.net.layers.flatMap((layer, l) => {
      const rows = tableRows(layer);
      const spec = {
        name: layerTableName(l),
        rows,
        columns: layer.units,
        initial: randomInitializer(layer),
      };
      const isOwned = inPlace || factors?.layers.includes(l) === true;
      const access = isOwned ? ('owned' as const) : ('snapshot' as const);
      return rows === 0 ? [] : [{ ...spec, access, ...(reducer && { reducer }) }];
    });
    const scores = options.patience > 0 ? [lossTableSpec(options.passes)] : [];
    return [...layers, ...scores, ...factorTables(net, factors, hosts.length)];
  },

  buffers: netBuffers,
  deltaBytes: ({ options }) => (options.inPlace ? 0 : tableBytes(options.net)) + 2 ** 20,

  clocks: (setup) => setup.options.passes * passClocks(setup),
  passClocks,
  anyPartitions: ({ options }) => options.together,
  keeps(setup) {
    const { options, partitions } = setup;
    const weights = tableBytes(options.net);
    const groupCount = options.together ? 1 : partitions;
    // Checkpoints skip the tables of factors: between two passes all factors have been applied.
    const skipped = (options.factors?.layers ?? []).map((l) => [factorTableName(l), 0] as const);
    return {
      ...Object.fromEntries(skipped),
      moments: groupCount * weights * countOptimizerSlots(options),
      peers: peerStateBytes(setup),
      best: weights,
    };
  },
  /** Hosts wait for each other at the evaluation and at the choice of the best pass, so all have the same results. */
  barrier(clock, setup) {
    const at = clock % passClocks(setup);
    return at === 0 || (hasLateFactors(setup) && at === firstClockAfterSteps(setup));
  },
  inStep: ({ options }) => options.together,

  start: createTrainState,

  push(ctx, { partition, clock }) {
    const clockCount = passClocks(ctx);
    const [pass, at] = [Math.floor(clock / clockCount), clock % clockCount];
    const worker = createWorkerContext(ctx, partition);
    const after = firstClockAfterSteps(ctx);
    if (at === 0) return beginPass(worker, pass);
    if (hasLateFactors(ctx) && at === after) return applyArrivedFactors(worker);
    const isMetricClock = ctx.options.stopBy !== undefined && at === clockCount - 1;
    if (at >= after)
      return isMetricClock ? recordStopMetric(worker, pass) : evaluatePass(worker, pass);
    const slot = resolveSlot(ctx.data as Samples, ctx.state.steps, Math.floor((at - 1) / 2));
    const isFirst = at % 2 === 1;
    if ('window' in slot) {
      if (isFirst) loadWindow(worker, pass, slot.window);
      else shuffleWindow(worker, pass, slot.window);
    } else if (isFirst) computeGradients(worker, pass, slot.step);
    else updateWeights(worker, pass, slot.step);
  },
});
