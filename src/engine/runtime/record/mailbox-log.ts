// Records and replays the inputs of a host's server node (src/engine/mailbox/server-node.ts) in order: its decisions
// depend only on them. When the node polls something (progress of the workers, free space), the result is recorded
// after the input.
//
//   log = numbers: kind + 8 · operand
import { ByteReader, ByteWriter, divergedError } from './bytes.ts';

const kinds = ['clock', 'packet', 'want', 'room', 'idle', 'no', 'yes', 'folded'] as const;
export type ReplayKind = (typeof kinds)[number];
/** `operand`: a clock, a peer's rank or a worker's number; 0 if the kind has no operand. */
export type ReplayEntry = { readonly kind: ReplayKind; readonly operand: number };

export type MailboxReplayLog = {
  write(kind: ReplayKind, operand: number): void;
  /** Returns a function that rolls the log back to this point. Used to drop an input that had no effect. */
  mark(): () => void;
  bytes(): Uint8Array;
};

export function recordMailbox(): MailboxReplayLog {
  const writer = new ByteWriter();
  return {
    write: (kind, operand) => writer.write(kinds.indexOf(kind) + 8 * operand),
    mark() {
      const before = writer.length;
      return () => writer.truncate(before);
    },
    bytes: () => writer.bytes(),
  };
}

export type MailboxPlayer = {
  /** The next entry; undefined at the end. */
  peek(): ReplayEntry | undefined;
  take(kind: ReplayKind): ReplayEntry;
  /** Describes the current position in the log, for error messages. */
  describePosition(): string;
};

export function playMailbox(bytes: Uint8Array, name: string): MailboxPlayer {
  const reader = new ByteReader(bytes);
  const entry = (value: number | undefined): ReplayEntry | undefined => {
    if (value === undefined) return undefined;
    const kind = kinds[value % 8];
    return kind && { kind, operand: Math.floor(value / 8) };
  };
  const describePosition = () => `${name}, byte ${reader.offset} of its mailbox's tape`;
  return {
    describePosition,
    peek: () => entry(reader.peek()),
    take(kind) {
      const at = describePosition();
      const recorded = entry(reader.read());
      if (recorded?.kind === kind) return recorded;
      throw divergedError(at, `${kind} is next, ${recorded?.kind ?? 'the end'} was recorded`);
    },
  };
}
