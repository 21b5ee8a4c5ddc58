// Says whether more hosts will make a training faster: calibrates it on a few numbers of simulated hosts, measures the
// transport, and extrapolates.
import { limits } from '../../base/limits.ts';
import { createMemory } from '../../engine/memory/arena.ts';
import { chooseVariant, compileKernels } from '../../engine/memory/kernels.ts';
import { probeLink } from '../../engine/simulator/link-probe.ts';
import { parseNetworkFaults } from '../../engine/simulator/options.ts';
import type { PassCount } from '../../engine/simulator/timed-hosts.ts';
import type { JobHooks, SimulateJob } from '../job.ts';
import { calibrate, type CalibrationResult } from './calibrate.ts';
import { calibratedHosts, extrapolate } from './extrapolate.ts';
import type { ScalingPrediction } from './prediction.ts';

/** A longer training is cut short after this time on one host, and after as many passes on the others. */
const calibrationMs = 30_000;
/** A training that runs until it converges gets this multiple of the time, because it cannot be scaled up when it is cut. */
const convergenceFactor = 5;

/** A shorter training is timed twice on one host, to separate the warm-up from the work. */
const repeatBelowMs = 5000;

const totalMs = ({ loadMs, computeMs }: CalibrationResult): number => loadMs + computeMs;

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
  let lastPass = Infinity;
  const measure = (hosts: number) => {
    while (memories.length < hosts) memories.push(createMemory(limits.memoryBytes));
    const beganMs = performance.now();
    const isLongEnough = ({ passes, planned }: PassCount) => {
      const endMs = beganMs + budgetMs * (planned === undefined ? convergenceFactor : 1);
      if (hosts === 1 && performance.now() >= endMs) lastPass = Math.min(lastPass, passes);
      return passes >= lastPass;
    };
    const roundTripMs = 2 * network.latencyMs;
    const options = { train, threads, roundTripMs, module, signal, isLongEnough };
    return calibrate({ ...options, memories: memories.slice(0, hosts) });
  };
  const results: CalibrationResult[] = [];
  let warmUpMs = 0;
  for (const hosts of calibratedHosts) {
    onEvent({
      kind: 'facts',
      text: `timing the training on ${hosts} simulated host${hosts > 1 ? 's' : ''}`,
    });
    const first = await measure(hosts);
    const repeats = hosts === 1 && first.cut === undefined && totalMs(first) < repeatBelowMs;
    const result = repeats ? await measure(hosts) : first;
    warmUpMs += Math.max(0, totalMs(first) - totalMs(result));
    results.push(result);
  }
  const { cut } = results[0]!;
  return {
    times: extrapolate(results, { network, startMs, warmUpMs }),
    latencyMs: network.latencyMs,
    bytesPerSecond: 1000 * network.bytesPerMs,
    ...(cut && { measuredPasses: cut.passes, predictedPasses: cut.planned ?? cut.passes }),
  };
}
