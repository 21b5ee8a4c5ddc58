// Records and replays the inputs of a host's member (src/engine/mailbox/member.ts) in order: its decisions depend only on
// them. When the member polls something (progress of the workers, free space), the result is recorded after the input.
//
//   tape = numbers: kind + 8 · operand
import { ByteReader, ByteWriter, diverged } from './bytes.ts';

const kinds = ['clock', 'packet', 'want', 'room', 'idle', 'no', 'yes', 'folded'] as const;
export type TapeKind = (typeof kinds)[number];
/** `operand`: a clock, a peer's rank or a worker's number; 0 if the kind has no operand. */
export type TapeEntry = { readonly kind: TapeKind; readonly operand: number };

export type MailboxTape = {
  write(kind: TapeKind, operand: number): void;
  /** Returns a function that rolls the tape back to this point. Used to drop an input that had no effect. */
  mark(): () => void;
  bytes(): Uint8Array;
};

export function recordMailbox(): MailboxTape {
  const writer = new ByteWriter();
  return {
    write: (kind, operand) => writer.write(kinds.indexOf(kind) + 8 * operand),
    mark() {
      const before = writer.length;
      return () => writer.cut(before);
    },
    bytes: () => writer.bytes(),
  };
}

export type MailboxPlayer = {
  /** The next entry; undefined at the end. */
  peek(): TapeEntry | undefined;
  take(kind: TapeKind): TapeEntry;
  /** Describes the current position on the tape, for error messages. */
  where(): string;
};

export function playMailbox(bytes: Uint8Array, name: string): MailboxPlayer {
  const reader = new ByteReader(bytes);
  const entry = (value: number | undefined): TapeEntry | undefined => {
    if (value === undefined) return undefined;
    const kind = kinds[value % 8];
    return kind && { kind, operand: Math.floor(value / 8) };
  };
  const where = () => `${name}, byte ${reader.at} of its mailbox's tape`;
  return {
    where,
    peek: () => entry(reader.peek()),
    take(kind) {
      const at = where();
      const found = entry(reader.read());
      if (found?.kind === kind) return found;
      throw diverged(at, `${kind} is next, ${found?.kind ?? 'the end'} was recorded`);
    },
  };
}
