// Sends the monitor's and the launcher's own reports to the terminal and to the run's watcher.
import type { Fault } from '../../base/errors.ts';
import type { Job, JobDone } from '../job.ts';
import type { Renderer } from './renderer.ts';
import type { WatcherNotifier } from './watcher.ts';

export type Report =
  | { readonly kind: 'warn'; readonly text: string }
  | { readonly kind: 'result'; readonly done: JobDone }
  /** The reason why a run with a result ends with another exit code than 0. */
  | { readonly kind: 'remark'; readonly fault: Fault }
  | { readonly kind: 'failure'; readonly fault: Fault; readonly exitCode: number };

export type ReportTargets = {
  readonly notifier: WatcherNotifier;
  readonly renderer: Renderer;
  readonly job: Job;
  /** False if another host shows the results. This one then shows only failures. */
  readonly isReporter: boolean;
  /** Text before every line. */
  readonly prefix: () => string;
  /** Called instead of showing an out-of-memory failure, if the job would fit into several processes. */
  readonly spread?: ((fault: Fault) => void) | undefined;
};

export function deliverReport(
  { notifier, renderer, job, isReporter, prefix, spread }: ReportTargets,
  report: Report,
): void {
  switch (report.kind) {
    case 'warn':
      notifier.warn(report.text);
      if (isReporter) renderer.show({ kind: 'warning', text: report.text }, prefix());
      return;
    case 'result':
      notifier.result(report.done);
      if (isReporter) renderer.result(report.done, job);
      return;
    case 'remark':
      notifier.setFault(report.fault);
      if (isReporter) renderer.remark(report.fault, prefix());
      return;
    case 'failure':
      notifier.setFault(report.fault);
      if (spread && report.fault.hosts !== undefined) return spread(report.fault);
      renderer.failure(report.fault, report.exitCode, prefix());
  }
}
