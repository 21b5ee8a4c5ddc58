// The handshake that precedes the session on every new connection.
//
//   connector                                 acceptor
//   challenge: its nonce        ──▶  ◀──       challenge: its nonce
//   hello: join, acceptor's nonce, proof ──▶   does it belong to this run?
//                               ◀──────       welcome: connector's nonce, proof, members
//                                              | refuse: reason
//
// Nonces are fresh for every connection, which defeats replay attacks, and an HMAC over both proves the secret without revealing it.
// TLS has done both in its own handshake. So its hello does not wait for the acceptor's challenge, which saves a round trip.
import { randomBytes } from 'node:crypto';
import { isUint8Array } from '../../../base/built-ins.ts';
import { limits } from '../../../base/limits.ts';
import { decodeHeader, encodeHeader, type Frame, type FrameKind } from '../frame.ts';
import { findJoinMismatch, parseJoin, type Join, type HostInfo } from '../rendezvous.ts';
import { parseHostInfo } from '../rendezvous.ts';
import { Connection } from './connection.ts';
import {
  isTlsMismatch,
  isValidProof,
  openLink,
  computeProof,
  formatSocketError,
} from './security.ts';
import type { Key, Target } from './security.ts';

const NONCE_BYTES = 16;
const empty = new Uint8Array(0);

/** A frame outside sessions: it has only a kind and a header. */
function plainFrame(kind: FrameKind, header: unknown): Frame {
  const numbers = { fromIncarnation: 0, toIncarnation: 0, seq: 0, ack: 0, credit: 0 };
  return { kind, ...numbers, header: encodeHeader(header), payload: empty };
}

/** Decodes a frame's header as a map. Returns an empty map if it is anything else. */
function decodeFields(frame: Frame): Readonly<Record<string, unknown>> {
  const header = decodeHeader(frame.header);
  if ('problem' in header || typeof header.value !== 'object' || header.value === null) return {};
  return header.value as Record<string, unknown>;
}

const isNonce = (value: unknown): value is Uint8Array =>
  isUint8Array(value) && value.length === NONCE_BYTES;

const noProof = 'authentication failed: do both ends have the same secret?';

const isSameNonce = (a: unknown, b: Buffer) => isNonce(a) && b.equals(a);

/** A caller that has identified itself and belongs to the run. It waits for `welcome` or `refuse`. */
export type Caller = {
  readonly join: Join;
  readonly connection: Connection;
  readonly welcome: (members: readonly HostInfo[]) => void;
  /** Refuses a caller whose rank is taken. The caller may try again: the process with that rank may have died unnoticed. */
  readonly refuse: (reason: string) => void;
  /** Tells a caller that listens on loopback to call again when it listens on all interfaces. */
  readonly askForAllInterfaces: () => void;
};

/** Identifies the other end of an accepted connection. `done` is called once. */
export function acceptHandshake(
  open: (handlers: ConstructorParameters<typeof Connection>[2]) => Connection,
  { self, key }: { readonly self: Join; readonly key: Key },
  done: (result: Caller | string) => void,
): Connection {
  const localNonce = randomBytes(NONCE_BYTES);
  let remoteNonce: Uint8Array | undefined;
  let over = false;
  const settle = (result: Caller | string) => {
    if (over) return;
    over = true;
    if (typeof result === 'string') refuse(result);
    done(result);
  };
  const refuse = (reason: string, final = true, needsAllInterfaces = false) => {
    connection.write(plainFrame('refuse', { reason, final, needsAllInterfaces }));
    void connection.end(limits.handshakeMs / 10);
  };
  const onHello = (frame: Frame) => {
    const fields = decodeFields(frame);
    const join = parseJoin(fields);
    if (typeof join === 'string') return settle(`its handshake was rejected: ${join}`);
    const reason = findJoinMismatch(self, join);
    if (reason !== undefined) return settle(reason);
    if (
      remoteNonce === undefined ||
      (key.kind !== 'tls' && !isSameNonce(fields['nonce'], localNonce))
    )
      return settle(`its hello (rank ${join.rank}) does not answer our challenge`);
    const nonce = remoteNonce;
    if (!isValidProof(computeProof(key, 'hello', [localNonce, nonce]), fields['proof']))
      return settle(noProof);
    const proof = computeProof(key, 'welcome', [localNonce, nonce]);
    const welcome = (members: readonly HostInfo[]) =>
      connection.write(plainFrame('welcome', { nonce, rank: self.rank, members, proof }));
    const askForAllInterfaces = () => refuse('other machines cannot reach this host', false, true);
    settle({ join, connection, welcome, refuse: (why) => refuse(why, false), askForAllInterfaces });
  };
  const connection = open({
    onFrame: (frame) => {
      const { nonce } = frame.kind === 'challenge' ? decodeFields(frame) : {};
      if (isNonce(nonce)) remoteNonce ??= nonce;
      else if (frame.kind === 'hello') onHello(frame);
      else settle(`expected a hello frame, got ${frame.kind}`);
    },
    onClose: (why) => settle(why),
  });
  connection.write(plainFrame('challenge', { nonce: localNonce }));
  return connection;
}

export type DialFailure = {
  readonly kind: 'failed';
  readonly reason: string;
  /** Trying again would not help. */
  readonly isPermanent: boolean;
  /** A host of Perpetuum has answered, so the network is not at fault. */
  readonly hasAnswered: boolean;
  /** See `Caller.askForAllInterfaces`. */
  readonly needsAllInterfaces: boolean;
  /** The IP addresses of the name that was dialled. */
  readonly resolved: readonly string[];
};

export type DialResult =
  | { readonly kind: 'welcome'; readonly connection: Connection; readonly members: HostInfo[] }
  | DialFailure;

type DialOptions = Target & {
  /** The rank that is expected to answer. */
  readonly rank: number;
  readonly self: Join;
  /** Time from hello to welcome: rank 0 answers when all have joined. */
  readonly welcomeMs: number;
};

/** Opens a connection and identifies this host. `done` is called once, unless the returned function cancels the call. */
export function dial(options: DialOptions, done: (result: DialResult) => void): () => void {
  const { key, self } = options;
  const localNonce = randomBytes(NONCE_BYTES);
  const { socket, ready } = openLink(options, (): Connection => connection);
  let over = false;
  let remoteNonce: Uint8Array | undefined;
  const settle = (result: DialResult) => {
    if (over) return;
    over = true;
    clearTimeout(timer);
    if (result.kind === 'failed') connection.destroy();
    done(result);
  };
  const resolved: string[] = [];
  socket.on('lookup', (error: Error | null, address: string) => error ?? resolved.push(address));
  const fail = (reason: string, isPermanent = false, needsAllInterfaces = false) => {
    const hasAnswered = remoteNonce !== undefined;
    settle({ kind: 'failed', reason, isPermanent, hasAnswered, needsAllInterfaces, resolved });
  };
  const deadline = (what: string, ms: number) =>
    setTimeout(() => fail(`${what} in ${Math.round(ms)} ms`), ms);
  let timer = deadline('no answer', limits.handshakeMs);
  const onFrame = (frame: Frame) => {
    const fields = decodeFields(frame);
    const { nonce, reason, final, members, needsAllInterfaces } = fields;
    if (frame.kind === 'refuse')
      return fail(`it refuses: ${String(reason)}`, final !== false, needsAllInterfaces === true);
    if (frame.kind === 'challenge' && isNonce(nonce)) {
      remoteNonce = nonce.slice();
      const proof = computeProof(key, 'hello', [remoteNonce, localNonce]);
      if (key.kind !== 'tls') connection.write(plainFrame('hello', { ...self, nonce, proof }));
      clearTimeout(timer);
      timer = deadline('no welcome', options.welcomeMs);
      return;
    }
    const isAnswer =
      frame.kind === 'welcome' && isSameNonce(nonce, localNonce) && fields['rank'] === options.rank;
    const proof = remoteNonce && computeProof(key, 'welcome', [remoteNonce, localNonce]);
    if (isAnswer && !isValidProof(proof, fields['proof'])) return fail(noProof, true);
    const table = (Array.isArray(members) ? members : []).map(parseHostInfo);
    const valid = table.filter((member) => typeof member !== 'string');
    if (!isAnswer || valid.length !== self.size)
      return fail(`its ${frame.kind} is addressed to another host`);
    settle({ kind: 'welcome', connection, members: valid });
  };
  socket.on('error', (error) => {
    const hint = 'do both ends have the same secret and run?';
    if (isTlsMismatch(error))
      fail(`authentication failed (${formatSocketError(error)}); ${hint}`, true);
  });
  const onClose = (why: string) => {
    const wasSilent = key.kind === 'plain' && remoteNonce === undefined && socket.bytesWritten > 0;
    fail(
      wasSilent
        ? `${why} before it sent anything: does it have a secret that this host lacks?`
        : why,
    );
  };
  const connection = new Connection(socket, key.checksums, { onFrame, onClose });
  socket.once(ready, () => {
    connection.write(plainFrame('challenge', { nonce: localNonce }));
    if (key.kind === 'tls') connection.write(plainFrame('hello', self));
  });
  return () => {
    if (over) return;
    over = true;
    clearTimeout(timer);
    connection.destroy();
  };
}
