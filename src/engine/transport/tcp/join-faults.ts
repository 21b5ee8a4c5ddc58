// Messages of a failed join. Each names the host, the address and the port that could not be reached.
import { formatAddress, isLoopback } from '../../../base/cluster-config.ts';
import type { Fault } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { HostInfo } from '../rendezvous.ts';
import type { DialFailure } from './handshake.ts';

type Address = { readonly host: string; readonly port: number };

const formatRank = ({ rank, name }: HostInfo) =>
  name === undefined ? `rank ${rank}` : `rank ${rank} (${name})`;

/** A dialled address, with the IP addresses that its name resolved to. */
export function formatDialled(target: Address, resolved: readonly string[] = []): string {
  return formatAddress(target) + (resolved.length === 0 ? '' : ` (${resolved.join(', ')})`);
}

/** The remedy for a host that has given up on rank 0. `hasAnswered`: rank 0 has answered an attempt. */
export function suggestRankZeroRemedy(
  { host, port }: Address,
  { reason, resolved }: DialFailure,
  hasAnswered: boolean,
): Message {
  if (hasAnswered) return 'rank 0 has answered, so check its output: it names the missing ranks';
  if (/ENOTFOUND|EAI_/.test(reason))
    return `${host} cannot be resolved: give rank 0 a name or an address that all hosts know`;
  const runs = 'check that rank 0 is running';
  if ((resolved.length === 0 ? [host] : resolved).every(isLoopback))
    return `${runs} on this machine, and that it was given this address`;
  return `${runs} and was not given a loopback address, and that its firewall opens TCP port ${port}`;
}

type MissingLink = {
  readonly self: HostInfo;
  readonly peer: HostInfo;
  /** The last attempt to connect to the peer, if there was one. */
  readonly failure: DialFailure | undefined;
};

/** The fault of two hosts that have both reached rank 0, but not each other. The higher rank calls the lower one. */
export function createMissingLinkFault({ self, peer, failure }: MissingLink): Fault {
  const [caller, callee] = self.rank > peer.rank ? [self, peer] : [peer, self];
  const target = `${formatRank(callee)} at ${formatDialled(callee, failure?.resolved)}`;
  const what = `${formatRank(caller)} cannot reach ${target}: ${failure?.reason ?? 'no connection arrived'}`;
  const check = `check that both are running, and that the firewall of rank ${callee.rank} opens TCP port ${callee.port}`;
  return { code: 'ERR_PEER_LOST', message: msg`${what}\n${check}; --port-range sets other ports` };
}
