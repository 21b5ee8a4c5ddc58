// A host without threads, for jobs that end before threads would have started. Workers and scheduler take turns on
// the process's only thread; signals, deadlines and messages are handled in between.
import { limits } from '../../base/limits.ts';
import { soloWorld } from '../../base/world.ts';
import { createMemory, openArena } from '../memory/arena.ts';
import { compileKernels, instantiate } from '../memory/kernels.ts';
import { planLayout } from '../memory/layout.ts';
import { openControl } from '../parameter-server/control.ts';
import { takeTurns } from './alone.ts';
import { Ending } from './ending.ts';
import type { CreateTaskRunner, HostOptions, JobHost } from './host.ts';
import { unhurried } from '../../base/unhurried.ts';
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
  const ending = new Ending(control);
  const errands = createTaskRunner(arena, module);
  return {
    arena,
    module,
    threads,
    loaders: 1,
    world: soloWorld(threads),
    kernels: instantiate(module, memory),
    wake: () => undefined,
    errands: () => errands,
    async run(program, request, { onEvent, onKept, signal } = {}) {
      const nowMs = () => performance.now();
      const tell = {
        ...(onEvent && { onEvent: onEvent.bind(undefined) }),
        ...(onKept && { keep: onKept.bind(undefined) }),
      };
      const userModule = await loadUserKernels(request.userKernels);
      const own = { arena, program, request, module, threads, nowMs, ...tell };
      const turns = takeTurns({ ...own, ...(userModule && { userModule }) });
      let whole = false;
      ending.begin(program, request);
      try {
        const result = await unhurried(turns, signal);
        whole = true;
        return result;
      } finally {
        ending.end(whole);
      }
    },
    endEarly: (by) => ending.ask(by),
    arrived: () => ending.arrived(),
    keepState: () => control.askState(),
    get endedBy() {
      return ending.by;
    },
    linkStatistics: () => Promise.resolve([]),
    close: () => Promise.resolve(),
  };
}
