// Runs a scheduled test program on simulated hosts, and counts the bytes that they send.
import * as assert from 'uvu/assert';
import type { AnyProgram } from '../../src/engine/program/program.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import { noFaults, type FaultPlan } from '../../src/engine/simulator/faults.ts';
import { SimulatedHost } from '../../src/engine/simulator/simulated-host.ts';
import { createVirtualNetwork } from '../../src/engine/simulator/virtual-network.ts';
import { VirtualTime } from '../../src/engine/simulator/virtual-time.ts';
import { request } from './hosts.ts';
import { memoryBytesFor } from './simulated-memory.ts';
import { formatMessage } from '../../src/base/message.ts';

const module = compileKernels('release');
const pages = memoryBytesFor(3, 64 * 2 ** 20) / 65_536;
const memories: WebAssembly.Memory[] = [];
const getMemory = (rank: number) =>
  (memories[rank] ??= new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true }));

type Cluster = {
  threads: readonly number[];
  partitions?: number;
  faults?: FaultPlan;
  seed?: number;
};

/** `name`: the program's file in test/programs. `succeed` returns the bytes that the busiest host has sent. */
export function createProgramSimulator<Options>(name: string, program: AnyProgram) {
  function simulate(options: Options, cluster: Cluster) {
    const { threads, partitions = 16, faults = noFaults, seed = 1 } = cluster;
    const [time, size] = [new VirtualTime({ eventsMax: 1e6 }), threads.length];
    const network = createVirtualNetwork({ size, seed, time, faults });
    const hosts = threads.map(
      (_, rank) =>
        new SimulatedHost({
          program,
          module,
          time,
          request: request(name, options, { partitions }),
          memory: getMemory(rank),
          slowdowns: [],
          place: {
            rank,
            size,
            run: 1,
            threads,
            sending: defaultSendOptions,
            roundTripMs: 2 * faults.link.latencyMs,
          },
          pushMs: (worker, clock) => 1 + ((seed + 3 * rank + 5 * worker + 7 * clock) % 11),
        }),
    );
    const endpoints = hosts.map((host, rank) => network.open(rank, host));
    hosts.forEach((host, rank) => host.start(endpoints[rank]!));
    const findFault = () => hosts.find(({ fault }) => fault)?.fault;
    time.runWhile(() => findFault() === undefined && !hosts.every(({ finished }) => finished));
    const sent = endpoints.map((endpoint) =>
      endpoint.statistics().reduce((sum, { bytesSent }) => sum + bytesSent, 0),
    );
    const allocated = hosts.map(({ arena }) => arena.mark());
    return {
      fault: findFault(),
      isFinished: hosts.every(({ finished }) => finished),
      sent,
      allocated,
    };
  }

  function succeed(options: Options, cluster: Cluster): number {
    const { fault, isFinished, sent } = simulate(options, cluster);
    const plan = JSON.stringify({ options, cluster });
    assert.is(fault?.message, undefined, `${formatMessage(fault?.message ?? '')} ${plan}`);
    assert.ok(isFinished, plan);
    return Math.max(...sent);
  }

  return { simulate, succeed };
}
