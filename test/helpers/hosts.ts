// Hosts for tests: small, on the release kernels, and always closed. A test file uses its hosts again as long as they
// are in order, since a thread takes longer to start than most runs.
import { test } from 'uvu';
import { noData } from '../../src/engine/dataset/dataset.ts';
import type { RunRequest } from '../../src/engine/runtime/plan.ts';
import type { AnyProgram } from '../../src/engine/program/program.ts';
import type { Consistency } from '../../src/engine/parameter-server/freshness.ts';
import { Host } from '../../src/engine/supervisor/host.ts';

export { noData };

const idle = new Map<string, Host>();
test.after(async () => {
  await Promise.all([...idle.values()].map((host) => host.close()));
});

/** A host for one test, with empty memory. One that has failed is closed when `body` is done. */
export async function withHost<T>(
  threads: number,
  body: (host: Host) => Promise<T>,
  pushTimeoutMs = 10_000,
): Promise<T> {
  const shape = `${threads} ${pushTimeoutMs}`;
  const host =
    idle.get(shape) ?? new Host({ threads, loaders: 1, variant: 'release', pushTimeoutMs });
  idle.delete(shape);
  host.resume();
  try {
    return await body(host);
  } finally {
    if (idle.has(shape) || !host.suspend()) await host.close();
    else idle.set(shape, host);
  }
}

/** A request for a program module beside the tests. */
export function request(
  module: string,
  options: unknown,
  run: {
    consistency?: Consistency;
    staleness?: number;
    audit?: boolean;
  } & Partial<RunRequest> = {},
): RunRequest {
  const { consistency = 'bsp', staleness = 0, ...rest } = run;
  return {
    program: { url: new URL(`./${module}.js`, import.meta.url).href },
    userKernels: undefined,
    options,
    data: noData,
    partitions: 8,
    seed: 1,
    policy: { consistency, staleness },
    audit: false,
    canary: undefined,
    ...rest,
  };
}

/** Imports a program module beside the tests. */
export async function importProgram(module: string): Promise<AnyProgram> {
  const loaded = (await import(new URL(`./${module}.js`, import.meta.url).href)) as {
    program: AnyProgram;
  };
  return loaded.program;
}
