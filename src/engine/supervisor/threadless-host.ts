// A host without threads, for jobs that end before threads would have started. Workers and scheduler take turns on
// the process's only thread; signals, deadlines and messages are handled in between.
import { limits } from '../../base/limits.ts';
import { singleHostWorld } from '../../base/world.ts';
import { createMemory, openArena } from '../memory/arena.ts';
import { compileKernels, instantiateKernels } from '../memory/kernels.ts';
import { planLayout } from '../memory/layout.ts';
import { openControl } from '../parameter-server/control.ts';
import { stepInline } from './inline.ts';
import { EarlyEndTracker } from './early-end.ts';
import type { CreateTaskRunner, HostOptions, JobHost } from './host.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { loadUserKernels } from './user-kernels.ts';

/** Takes the same options as a host with threads, and runs only built-in programs. The host owns all of `memory`. */
export function createThreadlessHost(
  { threads, variant }: HostOptions,
  createTaskRunner: CreateTaskRunner,
  memory = createMemory(limits.memoryBytes),
  module = compileKernels(variant),
): JobHost {
  const layout = planLayout(threads + 2, memory.buffer.byteLength);
  const arena = openArena(memory, layout, true);
  const control = openControl(arena, threads);
  const earlyEnd = new EarlyEndTracker(control);
  const taskPool = createTaskRunner(arena, module);
  return {
    arena,
    module,
    threads,
    loaders: 1,
    world: singleHostWorld(threads),
    kernels: instantiateKernels(module, memory),
    wake: () => undefined,
    getTaskPool: () => taskPool,
    async run(program, request, { onEvent, onKept, onCall, signal } = {}) {
      const nowMs = () => performance.now();
      const callbacks = {
        ...(onEvent && { onEvent: onEvent.bind(undefined) }),
        ...(onKept && { keep: onKept.bind(undefined) }),
      };
      const userModule = await loadUserKernels(request.userKernels);
      const options = { arena, program, request, module, threads, nowMs, onCall, ...callbacks };
      const steps = stepInline({ ...options, ...(userModule && { userModule }) });
      let succeeded = false;
      earlyEnd.begin(program, request);
      try {
        const result = await runCooperatively(steps, signal);
        succeeded = true;
        return result;
      } finally {
        earlyEnd.end(succeeded);
      }
    },
    endEarly: (by) => earlyEnd.request(by),
    arrived: () => earlyEnd.markTrained(),
    keepState: () => control.askState(),
    get endedBy() {
      return earlyEnd.reason;
    },
    linkStatistics: () => Promise.resolve([]),
    close: () => Promise.resolve(),
  };
}
