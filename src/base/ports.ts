// The TCP ports on which hosts listen for each other. The defaults are documented, so that a firewall can open them.
import { SystemError } from './errors.ts';
import { msg } from './message.ts';

export type PortRange = { readonly first: number; readonly last: number };

/**
 * Ports of hosts that choose their own. They are below the ephemeral ports, and apart from those that rank 0 is usually
 * given: a host of one job must not take the port that rank 0 of another job needs.
 */
export const defaultPortRange: PortRange = { first: 14_700, last: 14_999 };

/** Default port of rank 0 in Kubernetes. */
export const podsPort = 29_511;

export const formatPortRange = ({ first, last }: PortRange): string =>
  first === last ? `${first}` : `${first}-${last}`;

/** Parses FIRST-LAST, or a single port. @throws ERR_CONFIG */
export function parsePortRange(text: string | undefined): PortRange | undefined {
  if (text === undefined) return undefined;
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? [];
  const [first, last] = [Number(from), Number(to)];
  if (first >= 1 && first <= last && last <= 65_535) return { first, last };
  const rule = msg`--port-range must be FIRST-LAST or one port, from 1 to 65535, got "${text}"`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\nfor example ${formatPortRange(defaultPortRange)}`,
  );
}

/** The ports of a range, in the order in which a host tries them. That of rank 0 is last: rank 0 may yet start on this machine. */
export function listPorts({ first, last }: PortRange, rankZeroPort: number): readonly number[] {
  const ports = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  return ports.sort((a, b) => Number(a === rankZeroPort) - Number(b === rankZeroPort));
}
