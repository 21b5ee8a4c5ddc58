// Runs a command line as a job on hosts of this process, which is much faster than `launch`.
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { Host, JobHost } from '../../src/engine/supervisor/host.ts';
import type { Job, JobDone, JobEvent } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { withCluster } from './joined-hosts.ts';
import { trainable } from './registry.ts';
import { makeHost } from './threadless.ts';
import { formatMessage } from '../../src/base/message.ts';

/** A view of a joined host that a job neither joins again nor closes. */
const borrowHost = (host: Host) =>
  new Proxy({} as JobHost, {
    get(_, key) {
      if (key === 'close') return () => Promise.resolve();
      const value: unknown = Reflect.get(host, key);
      return typeof value === 'function' ? (value.bind(host) as unknown) : value;
    },
  });

/** Returns the result of rank 0, and the warnings and facts of all hosts. `adapt` gives a host its own job. */
export async function runInProcess(
  words: readonly string[],
  hosts = 1,
  adapt: (job: Job, rank: number) => Job = (job) => job,
): Promise<{ done: JobDone; warnings: string[]; facts: string[] }> {
  const threads = words[0] === 'explain' ? [] : ['--threads', '1'];
  const request = parseCommandLine([...words, ...threads], trainable);
  if (request.kind !== 'job') throw new Error(`not a job: ${words.join(' ')}`);
  const [warnings, facts]: [string[], string[]] = [[], []];
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'warning') warnings.push(formatMessage(event.text));
    if (event.kind === 'facts') facts.push(formatMessage(event.text));
  };
  const hooks = { onEvent, signal: new AbortController().signal };
  if (hosts === 1)
    return {
      done: await runJob({ ...request.job, threads: 1 } as Job, { ...hooks, makeHost }),
      warnings,
      facts,
    };
  const [done] = await withCluster(Array<number>(hosts).fill(1), (all) =>
    Promise.all(
      all.map((host, rank) => {
        const job = { ...adapt(request.job, rank), cluster: { rank, size: hosts } } as Job;
        return runJob(job, { ...hooks, makeHost: () => borrowHost(host) });
      }),
    ),
  );
  return { done: done!, warnings, facts };
}
