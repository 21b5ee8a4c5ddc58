// Names the system limit behind an error of a process, a thread or a file, and how to raise it.
import { advice } from './platform-advice.ts';
import { msg, type Message } from './message.ts';

export const threadsRemedy = msg`the limit on processes and threads may have been reached: ${advice.threads}, or use fewer --threads`;

const remedies: readonly (readonly [RegExp, Message])[] = [
  [/\bE[MN]FILE\b/, `this process has too many open files: ${advice.openFiles}`],
  [/\bEAGAIN\b|Resource temporarily unavailable|uv_thread_create/, threadsRemedy],
  [/\bENOMEM\b|Cannot allocate memory/, `there is no memory for it: ${advice.addressSpace}`],
];

/** `text`: the message of an error. Undefined if it names no limit. */
export function findLimitRemedy(text: string): Message | undefined {
  return remedies.find(([pattern]) => pattern.test(text))?.[1];
}
