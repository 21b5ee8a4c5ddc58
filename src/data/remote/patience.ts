// Retry policy: exponential backoff with jitter, reset once enough bytes have arrived.
import { limits } from '../../base/limits.ts';

type Failure = {
  readonly nowMs: number;
  /** A random number in [0, 1) for jitter, so that requests that failed together do not retry together. */
  readonly draw: number;
  /** The server's Retry-After. */
  readonly askedMs?: number | undefined;
};

export type Patience = {
  /** Reports received bytes. */
  heard(bytes: number): void;
  /** Returns the delay before the next attempt in ms, or undefined to give up. */
  failed(failure: Failure): number | undefined;
};

/** Timeouts and backoff limits. */
export type Times = Readonly<
  Record<'remoteSilenceMs' | 'remotePauseMinMs' | 'remotePauseMaxMs' | 'remotePatienceMs', number>
>;

export function createPatience(times: Times): Patience {
  const { remotePauseMinMs, remotePauseMaxMs, remotePatienceMs } = times;
  let failures = 0;
  let arrived = 0;
  let firstMs: number | undefined;
  return {
    heard(bytes) {
      arrived += bytes;
      if (arrived < limits.remoteProgressBytes) return;
      arrived = 0;
      failures = 0;
      firstMs = undefined;
    },
    failed({ nowMs, draw, askedMs = 0 }) {
      firstMs ??= nowMs;
      const usualMs = Math.min(remotePauseMinMs * 2 ** failures, remotePauseMaxMs);
      failures += 1;
      const pauseMs = Math.max(askedMs, usualMs * (1 - draw / 2));
      return nowMs + pauseMs - firstMs > remotePatienceMs ? undefined : pauseMs;
    },
  };
}
