// A compact encoding for the two messages that every step of a collective sends. They hold only unsigned integers, and
// MessagePack would spend most of its time on the names of their fields.
//
//   0xc1 │ kind │ each field as a varint; a list as its length, then its elements

/** MessagePack never uses this byte. After it, 0 and 1 mark fragments of long messages (runtime/messages.ts). */
export const escapeByte = 0xc1;
export const firstPackedKind = 2;

/** See Segment (mailbox/messages.ts) and ExchangeRequest (runtime/messages.ts). */
const layouts = [
  { kind: 'segment', numbers: ['run', 'sequence', 'clock', 'signature', 'bytes'], lists: [] },
  { kind: 'exchange', numbers: ['clock', 'signature', 'replyAt'], lists: ['sends', 'receives'] },
] as const;

type Fields = Record<string, unknown>;

function writeVarint(bytes: number[], value: number): void {
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 | (rest & 127));
  bytes.push(rest);
}

/** Undefined if the message is of another kind. */
export function packMessage(message: unknown): Uint8Array | undefined {
  const fields = (message ?? {}) as Fields;
  const index = layouts.findIndex(({ kind }) => kind === fields['kind']);
  if (index < 0) return undefined;
  const { numbers, lists } = layouts[index]!;
  const bytes = [escapeByte, firstPackedKind + index];
  for (let i = 0; i < numbers.length; i++) writeVarint(bytes, fields[numbers[i]!] as number);
  for (let i = 0; i < lists.length; i++) {
    const list = fields[lists[i]!] as readonly number[];
    writeVarint(bytes, list.length);
    for (let k = 0; k < list.length; k++) writeVarint(bytes, list[k]!);
  }
  return new Uint8Array(bytes);
}

/** Undefined if `bytes` is no packed message. @throws RangeError if it is cut short */
export function unpackMessage(bytes: Uint8Array): unknown {
  const layout = bytes[0] === escapeByte ? layouts[bytes[1]! - firstPackedKind] : undefined;
  if (layout === undefined) return undefined;
  const { kind, numbers, lists } = layout;
  let at = 2;
  const readVarint = (): number => {
    for (let value = 0, scale = 1; at < bytes.length; scale *= 128) {
      value += (bytes[at]! & 127) * scale;
      if (bytes[at++]! < 128) return value;
    }
    throw new RangeError(`a packed ${kind} message is cut short`);
  };
  const message: Fields = { kind };
  for (let i = 0; i < numbers.length; i++) message[numbers[i]!] = readVarint();
  for (let i = 0; i < lists.length; i++) {
    const list = [];
    for (let left = readVarint(); left > 0; left--) list.push(readVarint());
    message[lists[i]!] = list;
  }
  return message;
}
