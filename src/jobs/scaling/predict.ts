// Says whether more hosts will make a training faster: calibrates it on a few numbers of simulated hosts, measures the
// transport, and extrapolates.
import { limits } from '../../base/limits.ts';
import { createMemory } from '../../engine/memory/arena.ts';
import { chooseVariant, compileKernels } from '../../engine/memory/kernels.ts';
import { probeLink } from '../../engine/simulator/link-probe.ts';
import { parseNetworkFaults } from '../../engine/simulator/options.ts';
import type { JobHooks, SimulateJob } from '../job.ts';
import { calibrate, type CalibrationResult } from './calibrate.ts';
import { calibratedHosts, extrapolate } from './extrapolate.ts';
import type { ScalingPrediction } from './prediction.ts';

/** A longer training is cut short after this time on one host, and after as many passes on the others. */
const calibrationMs = 30_000;

type PredictOptions = {
  /** Time that this process took to start. */
  readonly startMs: number;
  /** Memories of simulated hosts, to be reused. */
  readonly memories: readonly WebAssembly.Memory[];
  readonly budgetMs?: number;
};

export async function predictScaling(
  { train, threads, network: requested }: SimulateJob,
  { signal, onEvent }: JobHooks,
  { startMs, memories: reused, budgetMs = calibrationMs }: PredictOptions,
): Promise<ScalingPrediction> {
  const loopback = await probeLink();
  const { link } = parseNetworkFaults(requested, 2);
  const network = {
    packetMs: loopback.packetMs,
    latencyMs: loopback.packetMs + link.latencyMs + link.jitterMs / 2,
    bytesPerMs: Math.min(loopback.bytesPerMs, link.bytesPerMs),
  };
  const module = compileKernels(chooseVariant({ reproducible: train.consistency === 'bsp' }));
  const memories = [...reused];
  const results: CalibrationResult[] = [];
  let lastPass = Infinity;
  for (const hosts of calibratedHosts) {
    onEvent({
      kind: 'facts',
      text: `timing the training on ${hosts} simulated host${hosts > 1 ? 's' : ''}`,
    });
    while (memories.length < hosts) memories.push(createMemory(limits.memoryBytes));
    const endMs = performance.now() + budgetMs;
    const isLongEnough = (pass: number) => {
      if (hosts === 1 && performance.now() >= endMs) lastPass = Math.min(lastPass, pass);
      return pass >= lastPass;
    };
    const options = { train, threads, module, signal, isLongEnough };
    results.push(await calibrate({ ...options, memories: memories.slice(0, hosts) }));
  }
  const { cut } = results[0]!;
  return {
    times: extrapolate(results, { network, startMs }),
    latencyMs: network.latencyMs,
    bytesPerSecond: 1000 * network.bytesPerMs,
    ...(cut && { measuredPasses: cut.passes, predictedPasses: cut.planned ?? cut.passes }),
  };
}
