// Predicts the time of a training on 1 to 64 hosts from measurements on 1, 2 and 8. Pure.
//
// Loading and computing follow Amdahl's law, a + b / hosts, through the last two measurements. Communication is
// counted on the busiest host. Packets and hops follow each protocol's topology. Hops that travel at the same time, or while the
// workers compute, cost nothing: the measurements have the link's delay, and show for which share of them the workers wait.
import { sumBy } from '../../base/lists.ts';
import {
  countExchangesMax,
  describeProtocol,
  protocols,
  type Protocol,
  type ProtocolCounts,
} from '../../engine/simulator/protocol-costs.ts';

export type Measurement = {
  readonly hosts: number;
  /** The job is so small that rank 0 trains alone, after the others have read their share. */
  readonly trainsAlone: boolean;
  readonly loadMs: number;
  /** Includes the waiting for slower hosts, and for the link. */
  readonly computeMs: number;
  /** Traffic of the busiest host, in the direction that has more. */
  readonly bytes: number;
  readonly counts: Readonly<Partial<Record<Protocol, ProtocolCounts>>>;
};

export type Network = {
  /** Processor time of a packet. */
  readonly packetMs: number;
  readonly latencyMs: number;
  readonly bytesPerMs: number;
};

/** The largest part of a time. `serial`: work that does not shrink with more hosts. `size`: rank 0 trains alone. */
export type Bottleneck = 'loading' | 'computing' | 'serial' | 'bandwidth' | 'latency' | 'size';

export type PredictedTime = {
  readonly hosts: number;
  /** The whole command. */
  readonly seconds: number;
  readonly speedUp: number;
  readonly loadingSeconds: number;
  readonly computingSeconds: number;
  readonly communicationSeconds: number;
  readonly limitedBy: Bottleneck;
  /** True if this number of hosts was simulated; the others are interpolated or extrapolated. */
  readonly simulated: boolean;
};

export const calibratedHosts = [1, 2, 8] as const;
const predictedHosts = [1, 2, 4, 8, 16, 32, 64] as const;

/** An all-reduce sends less than twice as much on many hosts as on two. Traffic that grows faster is taken as linear. */
const boundedGrowth = 2.5;

type Quantity = Exclude<keyof Measurement, 'trainsAlone' | 'counts'>;

function createCurves(few: Measurement, many: Measurement) {
  const through = (quantity: Quantity, basis: (hosts: number) => number, hosts: number) => {
    const step = (basis(hosts) - basis(few.hosts)) / (basis(many.hosts) - basis(few.hosts));
    return Math.max(0, few[quantity] + step * (many[quantity] - few[quantity]));
  };
  const inverse = (quantity: Quantity, hosts: number) => through(quantity, (n) => 1 / n, hosts);
  const linear = (quantity: Quantity, hosts: number) => through(quantity, (n) => n, hosts);
  // Noise or caches may suggest a gain that is better than linear; it would not last.
  const amdahl = (quantity: Quantity, hosts: number) =>
    Math.max(inverse(quantity, hosts), (many[quantity] * many.hosts) / Math.max(hosts, many.hosts));
  const bytesCurve = many.bytes > boundedGrowth * few.bytes ? linear : inverse;
  return (hosts: number): Omit<Measurement, 'counts'> => ({
    hosts,
    trainsAlone: few.trainsAlone && many.trainsAlone,
    loadMs: amdahl('loadMs', hosts),
    computeMs: amdahl('computeMs', hosts),
    bytes: bytesCurve('bytes', hosts),
  });
}

/**
 * The clocks of a protocol, and the exchanges of data that explain the rest of its packets. The workers have waited for a `share`
 * of their hops, which took `delayMs`.
 */
function countExchanges(
  protocol: Protocol,
  { hosts, counts }: Measurement,
  { latencyMs }: Network,
) {
  const { packets = 0, clocks = 0, waitedMs } = counts[protocol] ?? {};
  const { clock, exchange } = describeProtocol(protocol, hosts, { roundTripMs: 2 * latencyMs });
  const exchanges = (packets - clocks * clock.packets) / exchange.packets;
  const hopsMs = Math.max(0, clocks * clock.hops + exchanges * exchange.hops) * latencyMs;
  const delayMs = Math.min(hopsMs, waitedMs ?? 0);
  return {
    clocks,
    exchanges,
    delayMs,
    share: waitedMs !== undefined && hopsMs > 0 ? delayMs / hopsMs : 1,
  };
}

/** The time of the busiest host's packets, and of the hops that it waits for. */
function estimateLatencyMs(
  [few, many]: readonly [Measurement, Measurement],
  hosts: number,
  network: Network,
): number {
  const { packetMs, latencyMs } = network;
  const step = (1 / hosts - 1 / few.hosts) / (1 / many.hosts - 1 / few.hosts);
  return sumBy(protocols, (protocol) => {
    const [first, last] = [
      countExchanges(protocol, few, network),
      countExchanges(protocol, many, network),
    ];
    const estimate = (count: keyof typeof first) =>
      first[count] + step * (last[count] - first[count]);
    // Replicas drift apart faster on more hosts. A model that makes up for it has clocks in proportion to them.
    const mergesMore =
      protocol.endsWith('replicas') && last.clocks > first.clocks && hosts > many.hosts;
    const clocks = mergesMore ? (last.clocks * hosts) / many.hosts : estimate('clocks');
    const { clock, exchange } = describeProtocol(protocol, hosts, { roundTripMs: 2 * latencyMs });
    const exchanges = Math.min(estimate('exchanges'), countExchangesMax(protocol, hosts, clocks));
    const total = (cost: keyof typeof clock) =>
      Math.max(0, clocks * clock[cost] + exchanges * exchange[cost]);
    const share = hosts < many.hosts ? estimate('share') : last.share;
    return total('packets') * packetMs + share * total('hops') * latencyMs;
  });
}

const findLargest = <Name extends string>(parts: Readonly<Record<Name, number>>): Name =>
  (Object.keys(parts) as Name[]).reduce((a, b) => (parts[b] > parts[a] ? b : a));

/** With several hosts the launcher, the mailbox thread and the scheduler thread each load the code as well. */
const extraStarts = 3;

export type FixedCosts = {
  readonly network: Network;
  /** Time that a process takes to start. */
  readonly startMs: number;
  /** Time that every process loses until V8 has optimized its code. It is not part of the measurements. */
  readonly warmUpMs: number;
};

function correctMeasurement(
  measured: Measurement,
  single: Measurement,
  network: Network,
): Measurement {
  const { hosts, loadMs } = measured;
  const delayMs = sumBy(
    protocols,
    (protocol) => countExchanges(protocol, measured, network).delayMs,
  );
  const computeMs = measured.computeMs - delayMs;
  if (measured.trainsAlone)
    return { ...measured, loadMs: loadMs + single.loadMs, computeMs: single.computeMs };
  // Later calibrations reuse memory that the first had to page in, which can look like a superlinear gain.
  return {
    ...measured,
    loadMs: Math.max(loadMs, single.loadMs / hosts),
    computeMs: Math.max(computeMs, single.computeMs / hosts),
  };
}

/** `measurements`: for `calibratedHosts`. */
export function extrapolate(
  measurements: readonly Measurement[],
  { network, startMs, warmUpMs }: FixedCosts,
): readonly PredictedTime[] {
  const single = measurements[0]!;
  const [few, many] = measurements
    .slice(1)
    .map((each) => correctMeasurement(each, single, network));
  const estimate = createCurves(few!, many!);
  const singleMs = startMs + warmUpMs + single.loadMs + single.computeMs;
  return predictedHosts.map((hosts) => {
    const measured = [single, few!, many!].find((each) => each.hosts === hosts);
    const { loadMs, computeMs, bytes, trainsAlone } = measured ?? estimate(hosts);
    const bandwidth = bytes / network.bytesPerMs;
    const latency = hosts === 1 ? 0 : estimateLatencyMs([few!, many!], hosts, network);
    const loading = Math.min(loadMs, single.loadMs / hosts);
    const computing = Math.min(computeMs, single.computeMs / hosts);
    const fixedMs = startMs * (hosts === 1 ? 1 : 1 + extraStarts) + warmUpMs;
    const serial = fixedMs + loadMs + computeMs - loading - computing;
    const totalMs = fixedMs + loadMs + computeMs + bandwidth + latency;
    return {
      hosts,
      seconds: totalMs / 1000,
      speedUp: singleMs / totalMs,
      loadingSeconds: loadMs / 1000,
      computingSeconds: computeMs / 1000,
      communicationSeconds: (bandwidth + latency) / 1000,
      limitedBy: trainsAlone
        ? 'size'
        : findLargest({ loading, computing, serial, bandwidth, latency }),
      simulated: measured !== undefined,
    };
  });
}
