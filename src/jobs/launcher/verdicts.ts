// Messages about a run that ends early, shared by the monitor of one host process and the launcher of several.
import { exitCodeOf, type Fault } from '../../base/errors.ts';
import { editText, msg, splitLines, type Message } from '../../base/message.ts';
import { earlyEndCodes, stopSignals } from '../../base/signals.ts';
import type { EarlyEnd, StopSignal, WarningSignal } from '../../base/signals.ts';
import type { Job, JobDone } from '../job.ts';

export const activities: Readonly<Record<Job['command'], string>> = {
  train: 'training',
  predict: 'predicting',
  evaluate: 'evaluating',
  recommend: 'recommending',
  topics: 'reading topics',
  map: 'mapping',
  explain: 'explaining',
  convert: 'converting',
  inspect: 'inspecting',
  simulate: 'simulating',
  replay: 'replaying',
};

/** How a run ends: its exit code, and the fault if it has no result. */
export type Verdict = { readonly code: number; readonly fault?: Fault };

export const createVerdict = (fault: Fault): Verdict => ({ code: exitCodeOf(fault.code), fault });

/** `where`: what the run was doing, and what became of its model. */
export function createSignalVerdict(name: StopSignal, where: string): Verdict {
  const message = `stopped by ${name} ${where}`;
  return { code: 128 + stopSignals[name], fault: { code: 'ERR_ABORTED', message } };
}

/** `where`: as for a signal. `remedy`: what helps besides more time. */
export function createDeadlineVerdict(
  deadlineMs: number | undefined,
  where: string,
  remedy: Message,
): Verdict {
  const what = msg`--deadline ${(deadlineMs ?? 0) / 1000} s passed ${where}`;
  const message = msg`${what}\nincrease --deadline, or ${remedy}`;
  return createVerdict({ code: 'ERR_DEADLINE', message });
}

/**
 * The verdict on a broken program in a Kubernetes Job, which decides by the exit code alone. It retries code 1, since
 * that is also the code of a killed or hung host. So the program is reported like one that cannot be loaded.
 */
export function createBrokenProgramVerdict(fault: Fault): Verdict {
  const message = msg`${fault.message}\nthe program is broken (${fault.code}), so the Job does not retry it`;
  return createVerdict({ ...fault, code: 'ERR_CONFIG', message });
}

/**
 * Gives the outage of a store a code that schedulers retry. A Kubernetes Job does not count ERR_PEER_LOST, and would retry it
 * for ever.
 */
export const makeOutageRetryable = (fault: Fault, isPod: boolean): Fault =>
  fault.isUnanswered ? { ...fault, code: isPod ? 'ERR_TIMEOUT' : 'ERR_PEER_LOST' } : fault;

/** The final outputs of a state machine: the failure, if any, and the exit. */
export function createFinalOutputs({ code, fault }: Verdict) {
  const exit = { kind: 'exit', code } as const;
  return fault ? [{ kind: 'failure', fault, exitCode: code } as const, exit] : [exit];
}

/** Message when a training ends after its present pass. */
export function formatEndingNote(by: EarlyEnd): string {
  const what = by === 'deadline' ? 'the deadline has passed' : `stopped by ${by}`;
  return `${what}: stopping after this pass and keeping the model; a second signal stops immediately`;
}

/** Message for a signal that batch schedulers send ahead of a time limit. */
export function formatSignalWarning(name: WarningSignal, hasCheckpoints: boolean): string {
  return requestsCheckpoint(name, hasCheckpoints)
    ? `${name}: saving a checkpoint after this pass, then continuing`
    : `${name}: a time limit may be near; continuing`;
}

/** True if a signal asks for a checkpoint. */
export const requestsCheckpoint = (name: WarningSignal, hasCheckpoints: boolean): boolean =>
  name === 'SIGUSR1' && hasCheckpoints;

/** The fault for a rank whose launcher is gone. */
export function orphanedFault(launcher: string): Fault {
  const message = `${launcher}, which started this process, has exited`;
  return { code: 'ERR_PEER_LOST', message };
}

/** The exit code of a result: 0, unless the training was ended early by a request, a check has failed, or some rows have no prediction. */
export function resultExitCode(done: JobDone): number {
  if (done.command === 'simulate' && 'checks' in done.result) return Number(!done.result.passed);
  if (done.command === 'predict' && done.invalidRows) return exitCodeOf('ERR_DATA');
  const by = done.command === 'train' ? done.result.stoppedEarly : undefined;
  return by === undefined ? 0 : earlyEndCodes[by];
}

const notSaved = '; the model was not saved';

/** The end of a message for a run without a result. `saved`: the folder with the unscored model, if any. */
export const formatModelStatus = (saved: string | undefined) =>
  saved === undefined ? notSaved : `; the model is saved in ${saved}, without its scores`;

/** For a run that has ended after rank 0 began to save its model in `out`. */
export function addSavedNote(fault: Fault, out: string): Fault {
  const reason = editText(fault.message, (part) => part.replace(notSaved, ''));
  const note = `the training had finished, and its model may already be saved in ${out}: check that before you repeat an update`;
  return { ...fault, message: msg`${reason}\n${note}` };
}

/** Turns the fault of a stop request into a remark, for a run that still finished its pass and has a result. */
export function createRemark({ code, message }: Fault) {
  const reason = editText(splitLines(message)[0], (part) => part.replace(notSaved, ''));
  const text = msg`${reason}; the result is from the end of the last pass`;
  return { kind: 'remark', fault: { code, message: text } } as const;
}
