// Retry policy: exponential backoff with jitter, reset once enough bytes have arrived.
import { limits } from '../../base/limits.ts';

type Failure = {
  readonly nowMs: number;
  /** A random number in [0, 1) for jitter, so that requests that failed together do not retry together. */
  readonly jitter: number;
  /** The server's Retry-After. */
  readonly retryAfterMs?: number | undefined;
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
    nextDelay({ nowMs, jitter, retryAfterMs = 0 }) {
      firstMs ??= nowMs;
      const backoffMs = Math.min(remotePauseMinMs * 2 ** failures, remotePauseMaxMs);
      failures += 1;
      const pauseMs = Math.max(retryAfterMs, backoffMs * (1 - jitter / 2));
      return nowMs + pauseMs - firstMs > remoteStallMs ? undefined : pauseMs;
    },
  };
}
