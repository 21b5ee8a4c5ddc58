// Security of links: TLS 1.3 with a key that only the hosts of this run have, or none.
//
// There are no certificates: a host with the key belongs to the run. The key is derived from the job's secret and the
// run's id, so a reused secret gives a different key. On an unencrypted link the key, if there is one, still
// authenticates the hosts: see handshake.ts.
import { createHmac, timingSafeEqual } from 'node:crypto';
import {
  connect as connectPlain,
  Socket,
  type OnReadOpts,
  type SocketConstructorOpts,
} from 'node:net';
import { connect as connectSecure, createSecureContext, TLSSocket } from 'node:tls';
import { isErrorType, isUint8Array } from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { isLoopback } from '../../../base/cluster-config.ts';

/**
 * Security of the run's links. Only unencrypted traffic between machines needs checksums: TLS has its own, and loopback
 * traffic needs none.
 */
export type Key =
  | { readonly kind: 'tls'; readonly psk: Buffer; readonly checksums: false }
  | {
      readonly kind: 'plain';
      readonly checksums: boolean;
      /** The key that both ends must prove they have. */
      readonly proof?: Buffer;
    };

type SecurityOptions = {
  /** At least 16 bytes, the same on all hosts. Undefined only with `insecure`. */
  readonly secret: Uint8Array | undefined;
  /** Plain TCP for all addresses, with a secret or without. */
  readonly insecure: boolean;
  readonly runId: string;
  /** Addresses in use: the address to listen at, and the address of rank 0. */
  readonly addresses: readonly string[];
};

const IDENTITY = 'perpetuum';
const SECRET_BYTES_MIN = 16;

/** @throws ERR_CONFIG if there is no secret, unless `insecure` is set */
export function deriveKey({ secret, insecure, runId, addresses }: SecurityOptions): Key {
  if (secret !== undefined && secret.length < SECRET_BYTES_MIN) {
    const rule = `a secret has at least ${SECRET_BYTES_MIN} bytes, got ${secret.length}`;
    throw new SystemError('ERR_CONFIG', `${rule}: make one with openssl rand 32`);
  }
  const psk = secret && createHmac('sha256', secret).update(`${IDENTITY} ${runId}`).digest();
  if (insecure) {
    return { kind: 'plain', checksums: !addresses.every(isLoopback), ...(psk && { proof: psk }) };
  }
  if (psk !== undefined) return { kind: 'tls', psk, checksums: false };
  const rule = 'without a secret, any process could join the run';
  throw new SystemError('ERR_CONFIG', msg`${rule}: give all hosts a secret, or --insecure`);
}

const tls13 = { ciphers: 'TLS_AES_128_GCM_SHA256:PSK', minVersion: 'TLSv1.3' } as const;

type PendingSocket = {
  readonly socket: Socket;
  /** The socket event that signals that the link is open. */
  readonly ready: 'connect' | 'secureConnect' | 'secure';
};

/** The reader of a plain socket: see Connection. */
type Reader = { reserve(): Uint8Array; take(buffer: Uint8Array, count: number): void };

/** Lets a socket read into its reader's memory. The reader is created after the socket, so the first read is copied. */
function readInPlace(getReader: () => Reader): OnReadOpts {
  let reader: Reader | undefined;
  return {
    buffer: () => reader?.reserve() ?? new Uint8Array(16 * 1024),
    callback(count, buffer) {
      (reader ??= getReader()).take(buffer, count);
      return true;
    },
  };
}

export type Target = { readonly host: string; readonly port: number; readonly key: Key };

/**
 * Opens a link; the socket emits `ready` or `error`. A plain socket passes its bytes to its reader. A TLS socket
 * allocates a buffer for each read and emits it as `data`.
 */
export function openLink({ host, port, key }: Target, getReader: () => Reader): PendingSocket {
  if (key.kind === 'plain') {
    const onread = readInPlace(getReader);
    return { socket: connectPlain({ host, port, onread }), ready: 'connect' };
  }
  const pskCallback = () => ({ psk: key.psk, identity: IDENTITY });
  // There is no certificate whose name could be checked: the key authenticates the host.
  const checkServerIdentity = () => undefined;
  const socket = connectSecure({ host, port, ...tls13, pskCallback, checkServerIdentity });
  return { socket, ready: 'secureConnect' };
}

/**
 * The accepting end of a plain link. Node's server has no `onread` option, so a new socket takes over the handle. In a
 * runtime with other internals, this returns `raw`, which emits `data`.
 */
export function acceptPlainLink(raw: Socket, getReader: () => Reader): Socket {
  const owner = raw as { _handle?: { useUserBuffer?: unknown } | null };
  const handle = owner._handle;
  if (handle?.useUserBuffer === undefined || 'Deno' in globalThis) return raw;
  owner._handle = null;
  raw.destroy();
  return new Socket({ handle, onread: readInPlace(getReader) } as SocketConstructorOpts);
}

/** The accepting end of a TLS link, on a socket that was just accepted. */
export function acceptLink(raw: Socket, key: Buffer): PendingSocket {
  const pskCallback = (_: unknown, identity: string) => (identity === IDENTITY ? key : null);
  const secureContext = createSecureContext(tls13);
  const options = { isServer: true, secureContext, pskCallback };
  return { socket: new TLSSocket(raw, options), ready: 'secure' };
}

/** Text of a socket error, without OpenSSL's source locations. */
export function formatSocketError(error: Error): string {
  // A name with several addresses fails with an error for each, and no message of its own.
  if (isErrorType(error, AggregateError)) return error.errors.map(formatSocketError).join(', ');
  return 'reason' in error && typeof error.reason === 'string' ? error.reason : error.message;
}

/** True if an error means that the two ends have different keys, or different security. */
export function isTlsMismatch(error: Error): boolean {
  return 'code' in error && typeof error.code === 'string' && error.code.startsWith('ERR_SSL_');
}

/** Proof of having the key, for a kind of message and the two nonces of a connection. */
export function computeProof(
  key: Key,
  kind: string,
  nonces: readonly Uint8Array[],
): Buffer | undefined {
  if (key.kind === 'tls' || key.proof === undefined) return undefined;
  const hmac = createHmac('sha256', key.proof).update(kind);
  for (const nonce of nonces) hmac.update(nonce);
  return hmac.digest();
}

/** True if `actual` is the expected proof. Without a key, anything is accepted. */
export function isValidProof(expected: Buffer | undefined, actual: unknown): boolean {
  if (expected === undefined) return true;
  const hasLength = isUint8Array(actual) && actual.length === expected.length;
  return hasLength && timingSafeEqual(expected, actual);
}
