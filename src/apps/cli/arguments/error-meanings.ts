// What errors mean, and what to do about them: for the help, and for docs/reference/errors.md, which the build writes.
import type { ErrorCode } from '../../../base/errors.ts';

type Meaning = { readonly when: string; readonly remedy: string };

export const errorMeanings: Readonly<Record<ErrorCode, Meaning>> = {
  ERR_INTERNAL: {
    when: 'an internal error, or the host process died',
    remedy: 'report it with the command line; after SIGKILL, check memory usage',
  },
  ERR_PROGRAM: {
    when: 'a custom algorithm threw, exited its thread, or accessed a missing row, table, buffer or kernel',
    remedy: 'fix the line named in the message; --verbose shows the stack trace',
  },
  ERR_TIMEOUT: {
    when: 'a push timed out, or the host process hung',
    remedy: 'split the work into more clocks, or increase --push-timeout',
  },
  ERR_LIMIT: {
    when: 'a limit was exceeded, or memory or disk is full',
    remedy: 'use less data, fewer components or fewer threads; free up space',
  },
  ERR_CONFIG: {
    when: 'an option or argument is invalid',
    remedy: 'correct the named option',
  },
  ERR_DATA: {
    when: 'invalid input data; the message gives file:line:column, the rule and the text found',
    remedy: 'correct the file, or the options for reading it',
  },
  ERR_PEER_LOST: {
    when:
      'another host exited, stopped responding or is unreachable; the message gives rank, ' +
      'host and clock',
    remedy: 'check that all hosts can reach each other, and that this one has enough memory',
  },
  ERR_NOT_FINITE: {
    when: 'training diverged; the message gives table, row and clock',
    remedy: 'decrease --learning-rate, or regularize more',
  },
  ERR_STALENESS: {
    when: '--audit found a read that exceeded its staleness bound: an internal error',
    remedy: 'report it',
  },
  ERR_SCHEDULE: {
    when: '--audit found two conflicting variables or blocks being updated concurrently',
    remedy:
      'filter such pairs out of your schedule, or lower its threshold; for a built-in ' +
      'model, report it',
  },
  ERR_CHECKPOINT: {
    when: 'a saved model or checkpoint is missing, corrupt or from another version; a recording is from another version',
    remedy: 'check the path, or train the model again; --fresh discards checkpoints',
  },
  ERR_DEADLINE: {
    when: '--deadline expired before there was a result',
    remedy: 'increase --deadline, or decrease --max-iter',
  },
  ERR_ABORTED: {
    when: 'stopped by a signal, or by the AbortSignal of a call',
    remedy: 'nothing, if you stopped it; with --checkpoint, the same command resumes',
  },
};
