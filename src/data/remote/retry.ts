// Retry policy: exponential backoff with jitter, reset once enough bytes have arrived.
import { limits } from '../../base/limits.ts';

type Failure = {
  readonly nowMs: number;
  /** A random number in [0, 1) for jitter, so that requests that failed together do not retry together. */
  readonly jitter: number;
  /** The server's Retry-After. */
  readonly retryAfterMs?: number | undefined;
  /** Replaces `remoteStallMs` if it is shorter. */
  readonly withinMs?: number | undefined;
};

export type RetryPolicy = {
  /** Reports received bytes. */
  onBytes(bytes: number): void;
  /** Returns the delay before the next attempt in ms, or undefined to give up. */
  nextDelay(failure: Failure): number | undefined;
};

/** Timeouts and backoff limits. */
export type RetryTimes = Readonly<
  Record<'remoteSilenceMs' | 'remotePauseMinMs' | 'remotePauseMaxMs' | 'remoteStallMs', number>
>;

export function createRetryPolicy(times: RetryTimes): RetryPolicy {
  const { remotePauseMinMs, remotePauseMaxMs, remoteStallMs } = times;
  let failures = 0;
  let arrived = 0;
  let firstMs: number | undefined;
  return {
    onBytes(bytes) {
      arrived += bytes;
      if (arrived < limits.remoteProgressBytes) return;
      arrived = 0;
      failures = 0;
      firstMs = undefined;
    },
    nextDelay({ nowMs, jitter, retryAfterMs = 0, withinMs = Infinity }) {
      firstMs ??= nowMs;
      const backoffMs = Math.min(remotePauseMinMs * 2 ** failures, remotePauseMaxMs);
      failures += 1;
      const pauseMs = Math.max(retryAfterMs, backoffMs * (1 - jitter / 2));
      const elapsedMs = failures < limits.remoteAttemptsMin ? 0 : nowMs - firstMs;
      return elapsedMs + pauseMs > Math.min(remoteStallMs, withinMs) ? undefined : pauseMs;
    },
  };
}
