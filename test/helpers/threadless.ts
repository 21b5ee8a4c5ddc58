// Hosts without threads for tiny jobs. They share one memory and one module, so their jobs must not overlap.
import { limits } from '../../src/base/limits.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import type { HostOptions, JobHost } from '../../src/engine/supervisor/host.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { trainOn } from './models.ts';
import { getKernels } from './pooled-hosts.ts';

const kernels = getKernels('release');
const memory = createMemory(limits.memoryBytes);

export const makeHost = (options: HostOptions): JobHost =>
  createInlineHost(options, memory, kernels);

const createHost = (threads = 1) =>
  makeHost({ threads, loaders: 1, variant: 'release', pushTimeoutMs: 10_000 });

export const withThreadlessHost = (body: (host: JobHost) => Promise<void>): Promise<void> =>
  body(createHost());

/** `trainOn`, with workers that take turns on this thread. */
export const trainThreadless = (model: string, job: Parameters<typeof trainOn>[1]) =>
  trainOn(model, job, undefined, () => createHost(job.threads ?? 2));
