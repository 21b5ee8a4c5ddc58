// Runs a function as one job of a pool of hosts.
import { whenReady } from '../../src/apps/api/hosts/core-queue.ts';
import type { HostPool } from '../../src/apps/api/hosts/shared-hosts.ts';
import { withExitStack } from '../../src/base/exit-stack.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';

export const useHost = <T>(
  hosts: HostPool,
  request: Parameters<HostPool['take']>[1],
  signal: AbortSignal,
  body: (host: JobHost) => Promise<T>,
): Promise<T> =>
  withExitStack(async (exits) => whenReady(hosts.take(exits, request, signal), body));
