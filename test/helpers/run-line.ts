// A line of the command line as a job in this process, on a small host.
import { parseCommandLine } from '../../src/apps/cli/arguments/parse.ts';
import type { JobDone } from '../../src/jobs/job.ts';
import { runJob } from '../../src/jobs/run-job.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { trainable } from './registry.ts';
import { formatMessage } from '../../src/base/message.ts';

/** `@name` stands for a file in the folder. `said`: the notes and warnings of the job, a line each. */
export async function runLine(
  folder: string,
  line: string,
): Promise<{ readonly done: JobDone; readonly said: string }> {
  const words = line.split(' ').map((word) => word.replace(/^@/, `${folder}/`));
  const request = parseCommandLine(words, trainable);
  if (request.kind !== 'job') throw new Error(`${line} is no job`);
  let said = '';
  const done = await runJob(request.job, {
    signal: new AbortController().signal,
    onEvent: (event) => 'text' in event && (said += `${formatMessage(event.text)}\n`),
    makeHost: createInlineHost,
  });
  return { done, said };
}
