// What errors mean, and what to do about them: for the help, and for docs/reference/errors.md, which the build writes.
import type { ErrorCode } from '../../../base/errors.ts';

type Meaning = { readonly when: string; readonly remedy: string };

export const errorMeanings: Readonly<Record<ErrorCode, Meaning>> = {
  ERR_INTERNAL: {
    when: 'a bug of ours, or the host process died',
    remedy: 'report it with the command line; after SIGKILL look at the memory',
  },
  ERR_PROGRAM: {
    when: 'your program threw, ended its thread, or asked for a row, table, buffer or kernel that is not there',
    remedy: 'mend the line of your file that the message names; --verbose shows the stack',
  },
  ERR_TIMEOUT: {
    when: 'a push did not return in time, or the host process froze',
    remedy: 'cut the work into more clocks, or raise --push-timeout',
  },
  ERR_LIMIT: {
    when: 'a limit was reached, or memory or a disk is full, as the message says',
    remedy: 'use less data, a smaller rank, fewer threads; make room',
  },
  ERR_CONFIG: {
    when: 'an option or argument breaks a rule',
    remedy: 'correct the named option',
  },
  ERR_DATA: {
    when: 'the input breaks a rule: file:line:column, the rule, the text found',
    remedy: 'correct the file',
  },
  ERR_PEER_LOST: {
    when: 'another host ended, fell silent or cannot be reached: rank, host, clock',
    remedy: 'look at that host: memory, network, sshd',
  },
  ERR_NOT_FINITE: {
    when: 'training diverged: table, row and clock',
    remedy: 'a smaller --learning-rate, a larger --lambda',
  },
  ERR_STALENESS: {
    when: '--audit saw a read that broke its bound: a bug of ours',
    remedy: 'report it',
  },
  ERR_SCHEDULE: {
    when: '--audit saw two variables or blocks in flight at once that conflict',
    remedy:
      'filter such pairs out of your schedule, or lower its threshold; if it is ours, report it',
  },
  ERR_CHECKPOINT: {
    when: 'a saved model, or every state of --checkpoint, is missing, damaged or of another version',
    remedy: 'train and save it again; --fresh',
  },
  ERR_DEADLINE: {
    when: '--deadline passed before there was a result',
    remedy: 'allow more seconds or fewer passes',
  },
  ERR_ABORTED: {
    when: 'stopped by a signal, or by the AbortSignal of a call',
    remedy: '',
  },
};
