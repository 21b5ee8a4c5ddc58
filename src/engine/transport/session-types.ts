// Settings, inputs and outputs of a session.
import type { Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Frame } from './frame.ts';
import type { Packet } from './network.ts';

export type SessionConfig = {
  readonly rank: number;
  readonly peer: number;
  /** Address of the peer, for messages. */
  readonly peerHost?: string;
  /** An incarnation identifies a process by its start time, so a restarted rank has a greater one. */
  readonly incarnation: number;
  readonly peerIncarnation: number;
  /** True if this end opens connections: it asks for them with `connect`. */
  readonly isInitiator: boolean;
  /** A packet that was not acknowledged for this long is sent again; undefined on links without losses. */
  readonly resendMs: number | undefined;
  readonly softBytes: number;
  readonly hardLimitBytes: number;
  readonly windowBytes: number;
  readonly heartbeatMs: number;
  readonly silenceMs: number;
  readonly peerTimeoutMs: number;
  readonly refusedMs: number;
  readonly reconnectMinMs: number;
  readonly reconnectMaxMs: number;
  /** After `close`, unacknowledged packets are dropped when no acknowledgement has come for this long. */
  readonly closeMs: number;
};

/** Settings that all hosts share. They assume links that lose nothing while connected. */
export const sessionDefaults = {
  resendMs: undefined,
  softBytes: limits.sendSoftBytes,
  hardLimitBytes: limits.sendHardBytes,
  windowBytes: limits.windowBytes,
  heartbeatMs: limits.heartbeatMs,
  silenceMs: limits.silenceMs,
  peerTimeoutMs: limits.peerTimeoutMs,
  refusedMs: limits.refusedMs,
  reconnectMinMs: limits.reconnectMinMs,
  reconnectMaxMs: limits.reconnectMaxMs,
  closeMs: limits.closeMs,
} as const;

export type SessionInput =
  /** @throws ERR_LIMIT past the hard limit, or for a packet that is too large for a frame. */
  | { readonly kind: 'send'; readonly packet: Packet }
  /** A connection is open, and the other end is the configured incarnation of the peer. */
  | { readonly kind: 'connected' }
  /** The connection broke, or the attempt that `connect` asked for failed. */
  | { readonly kind: 'disconnected'; readonly reason: string }
  /** There is no connection, and the peer's port is closed. */
  | { readonly kind: 'refused' }
  /** There is no connection, but the peer's port is open. */
  | { readonly kind: 'answered' }
  | { readonly kind: 'frame'; readonly frame: Frame }
  /** Bytes arrived: a long frame is a sign of life before it is complete. */
  | { readonly kind: 'heard' }
  /** The listener has finished with delivered packets of this many bytes. */
  | { readonly kind: 'consumed'; readonly bytes: number }
  /** Nothing more will be sent. With a fault, the peer will report this host lost for that reason. */
  | { readonly kind: 'close'; readonly fault?: Fault }
  /** Timer tick. Must come at least every heartbeatMs / 4, and every resendMs / 2. */
  | { readonly kind: 'tick' };

export type SessionOutput =
  | { readonly kind: 'write'; readonly frame: Frame }
  /** Header and payload as in Network.packet; pass `bytes` back in the `consumed` input. */
  | { readonly kind: 'deliver'; readonly packet: Packet; readonly bytes: number }
  | { readonly kind: 'room' }
  /** Open a connection now, and answer with connected or disconnected. */
  | { readonly kind: 'connect' }
  /** Close the connection, now; no `disconnected` is needed. */
  | { readonly kind: 'drop'; readonly reason: string }
  | { readonly kind: 'lost'; readonly fault: Fault }
  /** The peer has finished; it will not see the last `dropped` packets of this end. */
  | { readonly kind: 'left'; readonly dropped: number }
  /**
   * Follows `close` once all packets are acknowledged, the peer is gone, or it has been silent for closeMs. In the last
   * case it may not have received the last packets. The connection may now be closed.
   */
  | { readonly kind: 'closed'; readonly undelivered: number };
