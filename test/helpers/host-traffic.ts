// Counts the bytes of each host in a whole training job on simulated hosts: loading, runs, evaluation and the model.
// Packets go straight to their receivers, since sessions would take most of the time of 64 hosts. So frames count with
// their headers, but acknowledgements and heartbeats do not.
import { setMaxListeners } from 'node:events';
import { limits } from '../../src/base/limits.ts';
import { upTo } from '../../src/base/lists.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { awaitAllHosts, createJobHosts } from '../../src/engine/simulator/job-hosts.ts';
import {
  simulateRun,
  type SimulatedRunOptions,
} from '../../src/engine/simulator/simulated-runs.ts';
import { decodeHeader, encodeHeader, frameBytes } from '../../src/engine/transport/frame.ts';
import { releasePayload } from '../../src/engine/transport/payloads.ts';
import { createInlineLoader } from '../../src/jobs/host/inline-host.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';

type OnMessage = (from: number, to: number, bytes: number) => void;

function connectDirectly(onMessage: OnMessage): NonNullable<SimulatedRunOptions['connect']> {
  return (listeners, time) => {
    const queue: (() => void)[] = [];
    const deliverAll = () => queue.splice(0).forEach((deliver) => deliver());
    return listeners.map((_, rank) => ({
      rank,
      size: listeners.length,
      canSend: () => true,
      statistics: () => [],
      send(to, { header, payload }) {
        const encoded = encodeHeader(header);
        onMessage(rank, to, frameBytes(encoded.length, payload.length));
        if (queue.length === 0) time.scheduleAfter(0, 'packets', deliverAll);
        queue.push(() => {
          const decoded = decodeHeader(encoded);
          if ('problem' in decoded) throw new Error(decoded.problem);
          listeners[to]!.packet(rank, { header: decoded.value, payload });
          releasePayload(payload);
        });
      },
    }));
  };
}

/** Memories by rank, which jobs use one after the other. */
const memories: WebAssembly.Memory[] = [];

/** Trains on hosts of one thread. By rank: the results, and the bytes sent plus the bytes received. */
export async function measureHostTraffic(job: TrainJob, size: number) {
  const [bytes, threads] = [upTo(size).fill(0), upTo(size).fill(1)];
  const onMessage: OnMessage = (from, to, length) => {
    bytes[from]! += length;
    bytes[to]! += length;
  };
  const [module, { signal }] = [compileKernels('release'), new AbortController()];
  setMaxListeners(0, signal);
  const hooks = { signal, onEvent: () => undefined };
  const cluster = { threads, faults: noFaults, transient: undefined, pushMs: 1, seed: 1 };
  const options = {
    ...cluster,
    ...hooks,
    module,
    run: 1,
    sending: job.sending ?? defaultSendOptions,
    connect: connectDirectly(onMessage),
  };
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    module,
    memories: upTo(size).map((rank) => (memories[rank] ??= createMemory(limits.memoryBytes))),
    onMessage,
    runAll: async (runs) => (await simulateRun(options, runs)).results,
  });
  const train = { ...job, threads: 1, byWork: undefined, out: undefined };
  const results = await awaitAllHosts(
    hosts.map((host) => trainJob(train, { ...hooks, makeHost: () => host })),
  );
  return { results, bytes };
}
