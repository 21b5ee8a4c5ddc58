// A runner is a child process of perpetuum report (actors/lane.ts). It receives command lines, and returns their output.
// Trainings run without threads here, which does not change their results.
import { assert } from '../../../base/assert.ts';
import { toFault } from '../../../base/errors.ts';
import type { Job } from '../../../jobs/job.ts';
import { runJob } from '../../../jobs/run-job.ts';
import { catalogue } from '../../../models/catalogue.ts';
import type { RunnerResponse, RunnerRequest } from '../../../tools/report/runner-process.ts';
import { parseCommandLine } from '../arguments/parse.ts';
import { listAvailableModels } from '../program-options.ts';
import { Renderer, type Screen } from '../render.ts';

/** Output of the command line with --json. @throws its error */
async function runForOutput(args: readonly string[]): Promise<string> {
  const line = [...args, '--json', '--quiet'];
  const request = parseCommandLine(line, await listAvailableModels(line, catalogue));
  assert(request.kind === 'job', 'runs of the report are jobs');
  const { createInlineHost: makeHost } = await import('../../../jobs/host/inline-host.ts');
  const job: Job = request.job.command === 'train' ? { ...request.job, threads: 1 } : request.job;
  let text = '';
  const screen: Screen = {
    out: (more) => void (text += more),
    err: () => undefined,
    terminal: false,
    color: false,
    columns: () => 80,
    nowMs: () => performance.now(),
  };
  const renderer = new Renderer(screen, request.view);
  const { signal } = new AbortController();
  const done = await runJob(job, {
    signal,
    makeHost,
    // Events of schedules are left out, because they come several times a second.
    onEvent: (event) => event.kind === 'schedule' || renderer.show(event),
  });
  renderer.result(done, job);
  return text;
}

/** Answers the parent's requests until the parent ends this process. */
export function serveRunner(): void {
  const reply = (message: RunnerResponse) => process.send?.(message);
  process.on('message', ({ args }: RunnerRequest) => {
    runForOutput(args).then(
      (text) => reply({ kind: 'text', text }),
      (thrown: unknown) => reply({ kind: 'fault', fault: toFault(thrown) }),
    );
  });
}
