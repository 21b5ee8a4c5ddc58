// Limits bytes per second. The caller passes in the time.
import { assert } from '../../base/assert.ts';

export class TokenBucket {
  readonly #bytesPerMs: number;
  readonly #burstBytes: number;
  #tokens: number;
  #atMs: number;

  /** `burstBytes`: bytes that may be sent at once after a pause. */
  constructor(bytesPerSecond: number, burstBytes: number, nowMs: number) {
    assert(bytesPerSecond > 0 && burstBytes > 0, 'a budget is positive');
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#burstBytes = burstBytes;
    this.#tokens = burstBytes;
    this.#atMs = nowMs;
  }

  #refill(nowMs: number): void {
    const earned = Math.max(0, nowMs - this.#atMs) * this.#bytesPerMs;
    this.#tokens = Math.min(this.#burstBytes, this.#tokens + earned);
    this.#atMs = Math.max(this.#atMs, nowMs);
  }

  /** Bytes that may be sent now. */
  available(nowMs: number): number {
    this.#refill(nowMs);
    return Math.max(0, this.#tokens);
  }

  /** Spends `bytes` if they may be sent now. A packet above the burst size needs a full bucket, and delays the next. */
  spend(bytes: number, nowMs: number): boolean {
    this.#refill(nowMs);
    if (this.#tokens < Math.min(bytes, this.#burstBytes)) return false;
    this.#tokens -= bytes;
    return true;
  }

  /** Milliseconds until `bytes` may be sent. */
  waitMs(bytes: number, nowMs: number): number {
    this.#refill(nowMs);
    const missing = Math.min(bytes, this.#burstBytes) - this.#tokens;
    return missing <= 0 ? 0 : missing / this.#bytesPerMs;
  }
}
