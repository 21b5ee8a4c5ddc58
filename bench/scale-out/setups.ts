// The threads and hosts that each job runs on.
import { sumBy } from '../../src/base/lists.ts';
import { trainOverLink, trainPinned, type HostsRun } from './hosts.ts';

export type Run = {
  /** Wall time of the whole command; for a bound, processor time. */
  readonly seconds: number;
  /** The test log loss if the job has a test set, or else the training objective. */
  readonly loss: number;
  /** Between rank 0 and the other hosts, in both directions. */
  readonly trafficBytes?: number;
};

export type Setups = Readonly<Record<string, () => Promise<Run>>>;

/** The last two have more threads or hosts than the machine has cores. */
export function listSetups(args: readonly string[], hasLink: boolean): Setups {
  const toRun = ({ done, wall }: HostsRun, seconds = wall): Run => ({
    seconds,
    loss: args.includes('--test') ? done.metrics['logLoss']! : done.objective,
    trafficBytes: sumBy(done.links, (link) => link.bytesSent + link.bytesReceived),
  });
  return {
    '2 threads': () => trainPinned(1, args, { threads: 2 }).then(toRun),
    '1 thread': () => trainPinned(1, args).then(toRun),
    '2 hosts': () => trainPinned(2, args).then(toRun),
    ...(hasLink && { '2 hosts, 1 Gbit/s': () => trainOverLink(args).then(toRun) }),
    // Only its loss is published. The cores benchmark predicts the time.
    '16 threads': () => trainPinned(1, args, { threads: 16 }).then(toRun),
    async '8 hosts, bound'() {
      const run = await trainPinned(8, args);
      return toRun(run, Math.max(...run.cpu));
    },
  };
}
