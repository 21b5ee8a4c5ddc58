// The whole command line, with its guard, log and profile, and its host in this process.
import { PassThrough } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { runCommandLine } from '../../src/apps/cli/command-line.ts';
import type { Environment } from '../../src/apps/cli/environment.ts';
import { importsUserCode } from '../../src/base/program-path.ts';
import type { EarlyEnd } from '../../src/base/signals.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import type { Job, JobHooks } from '../../src/jobs/job.ts';
import { serveMonitor } from '../../src/jobs/launcher/host-process.ts';
import { startInProcessHost } from '../../src/jobs/launcher/in-process-host.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { built, type ProcessResult } from './command.ts';
import { trainable } from './registry.ts';

const needsThreads = (job: Job) =>
  job.command !== 'train' ||
  importsUserCode(job) ||
  (job.record ?? job.profiled ?? job.spill) !== undefined;

/** Asks for an early end as soon as the training reports progress. */
function endAtOnce(hooks: JobHooks, cause: EarlyEnd): JobHooks {
  let endEarly: ((by: EarlyEnd) => unknown) | undefined;
  return {
    ...hooks,
    onCanEndEarly: (request) => (endEarly = request),
    onEvent(event) {
      if (event.kind === 'progress') endEarly?.(cause);
      hooks.onEvent(event);
    },
  };
}

/** Runs `perpetuum WORDS…` in the working directory. `cause` stops a training that is not small. */
export async function runCommandHere(
  words: readonly string[],
  cause?: EarlyEnd,
): Promise<ProcessResult> {
  const texts = { out: '', err: '' };
  const collect = (name: keyof typeof texts) =>
    new PassThrough().on('data', (chunk) => (texts[name] += String(chunk)));
  const run = (job: Job, hooks: JobHooks) =>
    runJob(job, {
      ...(cause === undefined ? hooks : endAtOnce(hooks, cause)),
      ...(!needsThreads(job) && { makeHost: createInlineHost }),
    });
  const environment = {
    models: trainable,
    hostEntry: pathToFileURL(built('host-actor.cjs')),
    startHost: () =>
      startInProcessHost((endpoints) =>
        Promise.resolve(serveMonitor({ ...endpoints, folder: undefined, runJob: run })),
      ),
    streams: { out: collect('out'), err: collect('err'), writeError: () => undefined },
    variables: process.env,
  };
  return { code: await runCommandLine(words, environment as unknown as Environment), ...texts };
}
