// The rendezvous: rank 0 collects the members of a run, and tells every host the addresses of all. Pure.
//
//   rank r                                rank 0
//   join: rank, size, version, run … ──▶  fits? remembered : refused, with the reason
//                                    ◀──  all there: the table of members, to everyone
//
// If a link breaks before all have joined, its rank is free again. A refused host does not affect the others.
import { formatAddress, isLoopback, type ClusterConfig } from '../../base/cluster-config.ts';
import type { Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';

/** What the other hosts learn about a host. */
export type HostInfo = {
  readonly rank: number;
  readonly threads: number;
  readonly incarnation: number;
  /**
   * Address at which the host accepts connections. In a join, an empty `host` stands for all interfaces. In the table of
   * members it stands for the machine of rank 0, which each host reaches at an address of its own.
   */
  readonly host: string;
  readonly port: number;
  /** Its machine's name, for messages. */
  readonly name?: string | undefined;
};

export type Join = HostInfo & {
  readonly size: number;
  readonly version: string;
  readonly runId: string;
};

type RendezvousConfig = {
  /** Rank 0 itself. */
  readonly self: Join;
  readonly deadlineMs: number;
  /** For messages: the address of rank 0 as it was given, and the names of all hosts. */
  readonly host?: string;
  readonly hostNames?: ClusterConfig['hostNames'];
};

type RendezvousInput =
  /** `link` names the connection of the request. */
  | { readonly kind: 'join'; readonly link: number; readonly join: Join }
  | { readonly kind: 'unlinked'; readonly link: number }
  | { readonly kind: 'tick' };

type RendezvousOutput =
  | { readonly kind: 'refuse'; readonly link: number; readonly reason: string }
  /** Emitted once, when all have joined. Both lists are by rank; the link of rank 0 is undefined. */
  | {
      readonly kind: 'complete';
      readonly members: readonly HostInfo[];
      readonly links: readonly (number | undefined)[];
    }
  | { readonly kind: 'failed'; readonly fault: Fault };

type Slot = { readonly member: HostInfo; readonly link: number | undefined };

const isCount = (value: unknown, max: number): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max;
const isText = (value: unknown): value is string => typeof value === 'string' && value.length < 256;

/** Parses a member from a received header; returns the reason if it is invalid. */
export function parseHostInfo(header: unknown): HostInfo | string {
  if (typeof header !== 'object' || header === null) return 'it is not a map';
  const { rank, threads, incarnation, host, port, name } = header as Record<string, unknown>;
  if (!isCount(rank, limits.hostsMax - 1)) return 'the rank is invalid';
  if (!isCount(threads, limits.workersMax)) return 'the number of threads is invalid';
  if (!isCount(incarnation, Number.MAX_SAFE_INTEGER)) return 'the incarnation is invalid';
  if (!isText(host) || !isCount(port, 65535)) return 'the address is invalid';
  return { rank, threads, incarnation, host, port, ...(isText(name) && { name }) };
}

const toHostInfo = ({ size: _size, version: _version, runId: _runId, ...member }: Join): HostInfo =>
  member;

/** Parses a join from a received header; returns the reason if it is invalid. */
export function parseJoin(header: unknown): Join | string {
  const member = parseHostInfo(header);
  if (typeof member === 'string') return member;
  const { size, version, runId } = header as Record<string, unknown>;
  if (!isCount(size, limits.hostsMax)) return 'the number of hosts is invalid';
  if (!isText(version) || !isText(runId)) return 'the version or run id is invalid';
  return { ...member, size, version, runId };
}

/** Why `join` does not belong to the run of `self`, or undefined. Every host checks incoming connections with it. */
export function findJoinMismatch(self: Join, join: Join): string | undefined {
  const { version, runId, size } = self;
  if (join.version !== version) return `version ${join.version} joins a run of version ${version}`;
  if (join.runId !== runId) return `run ${join.runId} joins run ${runId}`;
  if (join.size !== size) return `it expects ${join.size} hosts, this run has ${size}`;
  if (join.rank >= size) return `rank ${join.rank} is out of range: this run has ${size} hosts`;
  return undefined;
}

export class Rendezvous {
  readonly #config: RendezvousConfig;
  readonly #slots: (Slot | undefined)[];
  #over = false;

  constructor(config: RendezvousConfig) {
    this.#config = config;
    this.#slots = Array.from({ length: config.self.size }, () => undefined);
    this.#slots[0] = { member: toHostInfo(config.self), link: undefined };
  }

  /** Processes an input. A run of one host is complete at the first tick. */
  step(input: RendezvousInput, nowMs: number): readonly RendezvousOutput[] {
    if (this.#over) return [];
    switch (input.kind) {
      case 'join':
        return this.#join(input.link, input.join);
      case 'unlinked': {
        const rank = this.#slots.findIndex((slot) => slot?.link === input.link);
        if (rank > 0) this.#slots[rank] = undefined;
        return [];
      }
      case 'tick':
        return nowMs < this.#config.deadlineMs ? this.#settle() : this.#fail();
    }
  }

  /** One line for tests and traces. */
  toString(): string {
    const marks = this.#slots.map((slot) => (slot === undefined ? '-' : slot.member.rank));
    return `${marks.join(' ')}${this.#over ? ' over' : ''}`;
  }

  #join(link: number, join: Join): readonly RendezvousOutput[] {
    const reason = findJoinMismatch(this.#config.self, join) ?? this.#findRankConflict(join);
    if (reason !== undefined) return [{ kind: 'refuse', link, reason }];
    this.#slots[join.rank] = { member: toHostInfo(join), link };
    return this.#settle();
  }

  #findRankConflict({ rank, incarnation }: Join): string | undefined {
    const slot = this.#slots[rank];
    // The same process may rejoin: it can notice its broken connection before rank 0 does.
    if (slot === undefined || (rank > 0 && slot.member.incarnation === incarnation))
      return undefined;
    return `rank ${rank} has joined already: give each host its own rank`;
  }

  #settle(): readonly RendezvousOutput[] {
    const slots = this.#slots.filter((slot) => slot !== undefined);
    if (slots.length < this.#slots.length) return [];
    this.#over = true;
    const [members, links] = [slots.map((p) => p.member), slots.map((p) => p.link)];
    return [{ kind: 'complete', members, links }];
  }

  #fail(): readonly RendezvousOutput[] {
    this.#over = true;
    const { self, host = self.host, hostNames } = this.#config;
    const missing = [...this.#slots.keys()]
      .filter((rank) => this.#slots[rank] === undefined)
      .map((rank) => (hostNames === undefined ? rank : `${rank} (${hostNames[rank]})`));
    const ranks = missing.length === 1 ? 'rank' : 'ranks';
    const who = `${ranks} ${missing.join(', ')} of ${this.#slots.length} hosts did not join`;
    const where = `rank 0 listens at ${formatAddress({ host, port: self.port })}`;
    const remedy = isLoopback(self.host)
      ? 'check their output; for other machines, give rank 0 an address that is not loopback'
      : `check their output, and that the firewall of rank 0 opens TCP port ${self.port}`;
    const message = `${who} in time; ${where}\n${remedy}`;
    return [{ kind: 'failed', fault: { code: 'ERR_PEER_LOST', message } }];
  }
}
