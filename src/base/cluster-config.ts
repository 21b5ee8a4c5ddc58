// The cluster configuration of a host: its rank, and all that it needs to find the other hosts of a run.
import type { PortRange } from './ports.ts';

export type ClusterConfig = {
  readonly rank: number;
  readonly size: number;
  /** This host's name, for messages. */
  readonly host: string;
  /** Hosts of the run on this machine, which divide its cores. */
  readonly hostsHere: number;
  /**
   * Address at which rank 0 listens. Port 0 lets rank 0 choose one; it reports that in a `listening` event
   * before the other hosts get their `ClusterConfig`.
   */
  readonly rankZero: { readonly host: string; readonly port: number };
  /** Address that this host's listener binds. */
  readonly bind: string;
  /** Shared secret of this run's hosts, 32 bytes. Undefined only with the option `--insecure`. */
  readonly secret: Uint8Array | undefined;
  /** Links are not encrypted. With a secret, hosts are still authenticated. */
  readonly insecure: boolean;
  /** Identifies the run: the same for all of its hosts. */
  readonly runId: string;
  /** Time that a host waits, from the start of its job, for all others to join. */
  readonly joinTimeoutMs: number;
  /** A host that chooses its port takes the first free one of these. Default: `defaultPortRange`, or any on loopback. */
  readonly portRange?: PortRange | undefined;
  /** Names of all hosts by rank, for messages. Only a launcher knows them. */
  readonly hostNames?: readonly string[] | undefined;
};

/** The address that stands for all interfaces, in IPv4 and IPv6. */
export const allInterfaces = '::';

/** HOST:PORT, with an IPv6 address in brackets. */
export const formatAddress = ({ host, port }: ClusterConfig['rankZero']): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d{1,3}){3}$/.test(host);
}

/**
 * The address that a host listens on. If rank 0 is on loopback, so is this host, and no other machine can connect.
 * Otherwise it binds all interfaces, since it knows neither the interface nor the IP version that the others use.
 */
export function bindAddress(
  rankZeroHost: string,
  { rank, host }: Pick<ClusterConfig, 'rank' | 'host'>,
): string {
  if (!isLoopback(rankZeroHost)) return allInterfaces;
  const own = rank === 0 ? rankZeroHost : host;
  return isLoopback(own) && own !== 'localhost' ? own : '127.0.0.1';
}
