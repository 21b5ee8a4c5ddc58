// The launcher's interface to the display of a run (src/apps/cli/render.ts draws it on a terminal).
import type { Fault } from '../../base/errors.ts';
import type { Job, JobDone, JobEvent } from '../job.ts';

export type Renderer = {
  /** `from`: the prefix of every line, which names the host. */
  show(event: JobEvent, from?: string): void;
  /** Output that a host process wrote by itself, byte for byte. */
  passThrough(text: string): void;
  /** Called every second or so, to update the elapsed time. */
  tick(): void;
  result(done: JobDone, job: Job): void;
  /** The reason why a run that has a result does not end with exit code 0. */
  remark(fault: Fault, from?: string): void;
  failure(fault: Fault, exitCode: number, from?: string): void;
};
