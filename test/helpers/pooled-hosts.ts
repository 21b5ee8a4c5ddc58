// Hosts without threads that reuse memories and kernels, which take longer to set up than a small job takes to run.
import { limits } from '../../src/base/limits.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import {
  compileKernels,
  type KernelModule,
  type KernelVariant,
} from '../../src/engine/memory/kernels.ts';
import type { HostOptions } from '../../src/engine/supervisor/host.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';

const modules = new Map<KernelVariant, KernelModule>();
/** By variant, because a memory keeps only the instance of its last module. */
const idleMemories: Partial<Record<KernelVariant, WebAssembly.Memory[]>> = {};

export function getKernels(variant: KernelVariant): KernelModule {
  if (!modules.has(variant)) modules.set(variant, compileKernels(variant));
  return modules.get(variant)!;
}

/** Like `createInlineHost`. Closing the host returns its memory to the pool. */
export function createPooledHost(options: HostOptions) {
  const idle = (idleMemories[options.variant] ??= []);
  const memory = idle.pop() ?? createMemory(limits.memoryBytes);
  const close = () => Promise.resolve(void idle.push(memory));
  return Object.assign(createInlineHost(options, memory, getKernels(options.variant)), { close });
}
