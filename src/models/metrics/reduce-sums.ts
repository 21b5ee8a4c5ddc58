// The sums of metrics over several hosts. Each host runs the same steps on its own rows, and all get the result
// of a single host, to the last bit.
import type { Peers } from '../splits/peers.ts';
import type { Steps } from '../../base/steps.ts';
import { mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';

/** Adds up each named sum of each record over all hosts. */
export function* reduceSums<Name extends string>(
  { gather }: Peers,
  records: readonly Readonly<Record<Name, ExactSum>>[],
): Steps<readonly Record<Name, number>[]> {
  const hosts = yield* gather(records);
  return records.map((record, i) => {
    const totals = {} as Record<Name, number>;
    for (const name in record)
      totals[name] = roundSum(mergeSums(hosts.map((host) => host[i]![name])));
    return totals;
  });
}

export function* reduceSum(peers: Peers, sum: ExactSum): Steps<number> {
  return (yield* reduceSums(peers, [{ sum }]))[0]!.sum;
}
