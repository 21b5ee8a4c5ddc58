// Reports an error of a program in its author's terms: the problem, worker, clock, and line of the author's file.
import { isErrorType } from '../../base/built-ins.ts';
import { fromFault, toFault, withLocation, type Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { formatErrorLocation } from '../program/error-location.ts';
import type { ProgramSource } from './plan.ts';

/** The kernel that a trap came from: the outermost function, since it may have called others. */
function findTrappedKernel(error: unknown): string | undefined {
  if (!isErrorType(error, WebAssembly.RuntimeError)) return undefined;
  const frames = (error.stack ?? '').matchAll(/at (?:\S*\/)?(\w+) \(wasm:/g);
  return [...frames].at(-1)?.[1];
}

/** Suffix for an error message: the line of the user's program in `stack`, or '' if the stack has no such line. */
export function formatProgramLocation(stack: string, source: ProgramSource): string {
  return 'builtIn' in source ? '' : formatErrorLocation(stack, source.url);
}

/** Converts `thrown` to a fault; `where` names the actor that threw it, and the clock. */
export function toProgramFault(thrown: unknown, source: ProgramSource, where: string): Fault {
  const isCustom = !('builtIn' in source);
  const fault = toFault(thrown, isCustom ? 'ERR_PROGRAM' : 'ERR_INTERNAL');
  const kernel = findTrappedKernel(thrown);
  const trap = fault.message === 'unreachable' ? 'an assertion failed' : fault.message;
  const what = kernel === undefined ? fault.message : msg`${trap} in the kernel ${kernel}`;
  return {
    ...fault,
    message: msg`${withLocation(what, where)}${formatProgramLocation(fault.stack ?? '', source)}`,
  };
}

/** Runs one step of an actor that has no thread of its own. @throws the step's error, with the actor's name */
export function runActorStep<T>(
  source: ProgramSource,
  describeActor: () => string,
  step: () => T,
): T {
  try {
    return step();
  } catch (thrown) {
    throw fromFault(toProgramFault(thrown, source, describeActor()));
  }
}
