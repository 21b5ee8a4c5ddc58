// Times calls. The result is the minimum of several samples, since background load can only make a sample longer.

export type Timed = {
  /** Makes the given number of calls. */
  readonly run: (times: number) => unknown;
  /** Restores changed data; not timed. */
  readonly again?: (() => void) | undefined;
};

const nowNs = () => Number(process.hrtime.bigint());

/** Short calls are repeated until a sample lasts this long: the clock is accurate only to a few hundred ns. */
const sampleNs = 200_000;
const samplesMin = 5;

function sample({ run, again }: Timed, times: number): number {
  let ns = 0;
  const batch = again === undefined ? times : 1;
  for (let done = 0; done < times; done += batch) {
    again?.();
    const began = nowNs();
    run(batch);
    ns += nowNs() - began;
  }
  return ns / times;
}

/** Nanoseconds of each call. The calls are timed alternately, so that disturbances affect all of them. */
export function timeCalls(calls: readonly Timed[], budgetMs: number): number[] {
  const counts = calls.map((call) => {
    sample(call, 1);
    return Math.max(1, Math.ceil(sampleNs / Math.max(1, sample(call, 1))));
  });
  const minNs = calls.map(() => Infinity);
  const end = nowNs() + budgetMs * 1e6;
  for (let round = 0; round < samplesMin || nowNs() < end; round++) {
    calls.forEach((call, i) => {
      minNs[i] = Math.min(minNs[i]!, sample(call, counts[i]!));
    });
  }
  return minNs;
}
