// A compact encoding for the messages that every clock and every step of a collective send. MessagePack would spend most
// of its time on the names of their fields.
//
//   0xc1 │ kind │ each number plus 1 as a varint, or 0 if it is absent │ each list: length, elements │ f64 │ bytes
import { isUint8Array } from '../../base/built-ins.ts';

/** MessagePack never uses this byte. After it, 0 and 1 mark fragments of long messages (runtime/messages.ts). */
export const escapeByte = 0xc1;
export const firstPackedKind = 2;

type Layout = {
  readonly kind: string;
  /** Unsigned integers. */
  readonly numbers: readonly string[];
  readonly lists: readonly string[];
  readonly float?: string;
  /** An encoded value, which fills the rest. A message that has any other value there is not packed. */
  readonly bytes?: string;
};

/** See RouterMessageBody (mailbox/messages.ts) and runtime/messages.ts. */
const layouts: readonly Layout[] = [
  { kind: 'segment', numbers: ['run', 'sequence', 'clock', 'signature', 'bytes'], lists: [] },
  { kind: 'exchange', numbers: ['clock', 'signature', 'replyAt'], lists: ['sends', 'receives'] },
  { kind: 'work', numbers: ['clock', 'active'], lists: [], bytes: 'work' },
  { kind: 'report', numbers: ['clock'], lists: [], float: 'pushMs', bytes: 'partial' },
  {
    kind: 'order',
    numbers: ['run', 'clock', 'active', 'first', 'prefix', 'digest', 'requests'],
    lists: ['sizes'],
    bytes: 'values',
  },
  {
    kind: 'reports',
    numbers: ['run', 'clock', 'first', 'digest', 'requests'],
    lists: ['sizes', 'pushUs', 'fences'],
    bytes: 'values',
  },
  { kind: 'shared', numbers: ['run', 'to'], lists: ['ranges'] },
  ...['deltas', 'sums', 'merged'].map((kind) => ({
    kind,
    numbers: ['run', 'round', 'chunk', 'clock', 'period', 'straggler', 'lastClock', 'hash'],
    lists: [],
  })),
];

const noBytes = new Uint8Array(0);
const floatCell = new Float64Array(1);
const floatBytes = new Uint8Array(floatCell.buffer);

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
  const { numbers, lists, float, bytes: tailName } = layouts[index]!;
  const tail = tailName === undefined ? noBytes : fields[tailName];
  if (!isUint8Array(tail)) return undefined;
  const bytes = [escapeByte, firstPackedKind + index];
  for (let i = 0; i < numbers.length; i++)
    writeVarint(bytes, ((fields[numbers[i]!] as number | undefined) ?? -1) + 1);
  for (let i = 0; i < lists.length; i++) {
    const list = fields[lists[i]!] as readonly number[];
    writeVarint(bytes, list.length);
    for (let k = 0; k < list.length; k++) {
      // A program's invalid range must arrive unchanged, to be reported.
      if (list[k] !== list[k]! >>> 0) return undefined;
      writeVarint(bytes, list[k]!);
    }
  }
  if (float !== undefined) {
    floatCell[0] = fields[float] as number;
    for (let i = 0; i < 8; i++) bytes.push(floatBytes[i]!);
  }
  const packed = new Uint8Array(bytes.length + tail.length);
  packed.set(bytes);
  if (tail.length > 0) packed.set(tail, bytes.length);
  return packed;
}

/** Undefined if `bytes` is no packed message. @throws RangeError if it is cut short */
export function unpackMessage(bytes: Uint8Array): unknown {
  const layout = bytes[0] === escapeByte ? layouts[bytes[1]! - firstPackedKind] : undefined;
  if (layout === undefined) return undefined;
  const { kind, numbers, lists, float, bytes: tailName } = layout;
  const createError = () => new RangeError(`a packed ${kind} message is cut short`);
  let at = 2;
  const readVarint = (): number => {
    for (let value = 0, scale = 1; at < bytes.length; scale *= 128) {
      value += (bytes[at]! & 127) * scale;
      if (bytes[at++]! < 128) return value;
    }
    throw createError();
  };
  const message: Fields = { kind };
  for (let i = 0; i < numbers.length; i++) {
    const value = readVarint();
    if (value > 0) message[numbers[i]!] = value - 1;
  }
  for (let i = 0; i < lists.length; i++) {
    const list = [];
    for (let left = readVarint(); left > 0; left--) list.push(readVarint());
    message[lists[i]!] = list;
  }
  if (float !== undefined) {
    if (at + 8 > bytes.length) throw createError();
    for (let i = 0; i < 8; i++) floatBytes[i] = bytes[at++]!;
    message[float] = floatCell[0];
  }
  // The `slice` of a Buffer would not copy.
  if (tailName !== undefined) message[tailName] = new Uint8Array(bytes.subarray(at));
  return message;
}
