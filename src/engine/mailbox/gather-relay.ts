// Routes the short parts of a gather between runs in two hops, for dispatcher.ts. A host then sends about 2√hosts packets
// in a round, instead of one to every peer. Hosts form groups of consecutive ranks, and each has a relay in every group.
//
//   group 0   0 ─▶ 1 ◀─ 2      first hop, in the group: the parts for the relay and its clients, here 1, 4 and 7
//                  │
//   group 1   3    4    5      second hop, to each client: its parts from the whole group
//   group 2   6    7    8
//
// The first hop is made even if all parts are long, and go directly. So hosts need not agree on sizes: any of them may
// send a fault instead of its part. Pure.
import { concatArrays } from '../../base/concat.ts';
import { limits } from '../../base/limits.ts';
import { estimateMs, type Link } from '../../base/link.ts';
import { upTo } from '../../base/lists.ts';
import { findPartIndex, splitRange } from '../../base/ranges.ts';
import { directHostsMax } from '../collectives/levels.ts';

/** `lengths`: of the parts in the payload; −1 for one that goes directly. A single part is for all clients. */
export type BundleMessage = {
  readonly kind: 'bundle';
  readonly name: string;
  readonly lengths: readonly number[];
};

type Bundle = { readonly header: BundleMessage; readonly payload: Uint8Array };

/** Undefined if it goes directly. */
type Part = Uint8Array | undefined;

export type RelayOutput =
  | { readonly kind: 'send'; readonly to: number; readonly bundle: Bundle }
  | { readonly kind: 'deliver'; readonly from: number; readonly bytes: Uint8Array };

const countGroups = (size: number) =>
  Math.min(Math.floor(Math.sqrt(size)), Math.ceil(size / directHostsMax));

/** The hops of a gather of short parts, and about how many packets a host sends. On a slow link, parts are not relayed. */
export function chooseGatherRoutes(size: number, link: Link) {
  const relayed = {
    hops: 2,
    messages: Math.ceil(size / countGroups(size)) + countGroups(size) - 2,
  };
  const direct = { hops: 1, messages: size - 1 };
  return estimateMs(link, direct) <= estimateMs(link, relayed) ? direct : relayed;
}

function listGroup(size: number, rank: number): readonly number[] {
  const groups = countGroups(size);
  const { first, last } = splitRange(size, groups, findPartIndex(size, groups, rank));
  return upTo(last - first).map((i) => first + i);
}

function pack(name: string, parts: readonly Part[]): Bundle {
  const header = {
    kind: 'bundle',
    name,
    lengths: parts.map((part) => part?.length ?? -1),
  } as const;
  const present = parts.filter((part) => part !== undefined);
  return { header, payload: concatArrays(present, Uint8Array) };
}

/** Each part gets a buffer of its own. */
function unpack({ header, payload }: Bundle): readonly Part[] {
  let at = 0;
  return header.lengths.map((length) =>
    length < 0 ? undefined : new Uint8Array(payload.subarray(at, (at += length))),
  );
}

export class GatherRelay {
  readonly #rank: number;
  readonly #size: number;
  readonly #group: readonly number[];
  /** By the gather's name and the sender: the parts of first hops, until those of the whole group are here. */
  readonly #held = new Map<string, Map<number, readonly Part[]>>();

  constructor({ rank, size }: { readonly rank: number; readonly size: number }) {
    this.#rank = rank;
    this.#size = size;
    this.#group = listGroup(size, rank);
  }

  /** False for a part that the caller must send itself. */
  carries({ length }: Uint8Array): boolean {
    return length <= limits.relayedBytesMax;
  }

  /**
   * Takes this host's parts, by receiver. Send the outputs before any direct part: a relay whose gather is complete has then
   * forwarded everything, and may leave.
   */
  start(name: string, parts: readonly Uint8Array[]): readonly RelayOutput[] {
    const isShared = parts.every((part) => part === parts[0]);
    return this.#group.flatMap((to) => {
      const selected = (isShared ? [to] : this.#listClients(to)).map((client) => parts[client]!);
      const bundle = pack(
        name,
        selected.map((part) => (this.carries(part) ? part : undefined)),
      );
      return to === this.#rank ? this.receive(to, bundle) : [{ kind: 'send', to, bundle }];
    });
  }

  receive(from: number, bundle: Bundle): readonly RelayOutput[] {
    if (!this.#group.includes(from)) return this.#deliver(from, unpack(bundle));
    const { name } = bundle.header;
    const held = this.#held.get(name) ?? new Map<number, readonly Part[]>();
    this.#held.set(name, held.set(from, unpack(bundle)));
    if (held.size < this.#group.length) return [];
    this.#held.delete(name);
    const bySender = this.#group.map((sender) => held.get(sender)!);
    return this.#listClients(this.#rank).flatMap((to, i) => {
      const parts = bySender.map((all) => all[all.length === 1 ? 0 : i]);
      if (to === this.#rank) return this.#deliver(to, parts);
      // An empty bundle could arrive after its gather has ended.
      return parts.some(Boolean) ? [{ kind: 'send', to, bundle: pack(name, parts) }] : [];
    });
  }

  /** The hosts that get this group's parts from `relay`, including itself. */
  #listClients(relay: number): readonly number[] {
    return upTo(this.#size).filter((rank) => (rank - relay) % this.#group.length === 0);
  }

  #deliver(relay: number, parts: readonly Part[]): readonly RelayOutput[] {
    return listGroup(this.#size, relay).flatMap((from, i) =>
      parts[i] && from !== this.#rank ? [{ kind: 'deliver', from, bytes: parts[i] }] : [],
    );
  }
}
