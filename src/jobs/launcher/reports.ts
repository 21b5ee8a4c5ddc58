// Sends the guardian's and the launcher's own reports to the terminal and to the run's watcher.
import type { Fault } from '../../base/errors.ts';
import type { Job, JobDone } from '../job.ts';
import type { Renderer } from './renderer.ts';
import type { Informant } from './watcher.ts';

export type Report =
  | { readonly kind: 'warn'; readonly text: string }
  | { readonly kind: 'result'; readonly done: JobDone }
  /** The reason why a run with a result ends with another exit code than 0. */
  | { readonly kind: 'remark'; readonly fault: Fault }
  | { readonly kind: 'failure'; readonly fault: Fault; readonly exitCode: number };

export type Audience = {
  readonly informant: Informant;
  readonly renderer: Renderer;
  readonly job: Job;
  /** False if another host shows the results. This one then shows only failures. */
  readonly speaks: boolean;
  /** Text before every line. */
  readonly head: () => string;
  /** Called instead of showing an out-of-memory failure, if the job would fit into several processes. */
  readonly spread?: ((fault: Fault) => void) | undefined;
};

export function tell(
  { informant, renderer, job, speaks, head, spread }: Audience,
  report: Report,
): void {
  switch (report.kind) {
    case 'warn':
      informant.warned(report.text);
      if (speaks) renderer.show({ kind: 'warning', text: report.text }, head());
      return;
    case 'result':
      informant.result(report.done);
      if (speaks) renderer.result(report.done, job);
      return;
    case 'remark':
      informant.reason(report.fault);
      if (speaks) renderer.remark(report.fault, head());
      return;
    case 'failure':
      informant.reason(report.fault);
      if (spread && report.fault.hosts !== undefined) return spread(report.fault);
      renderer.failure(report.fault, report.exitCode, head());
  }
}
