// Planted bugs of scheduled runs: each sits between the network and a host, and changes one kind of message between
// relays. The checkers have to find each of them.
import type { RouterMessage } from '../../src/engine/mailbox/messages.ts';
import type { ReportBatch } from '../../src/engine/runtime/scheduled/batches.ts';
import type { NetworkListener, Packet } from '../../src/engine/transport/network.ts';
import type { CreateSession } from '../../src/engine/simulator/virtual-host.ts';
import { Session } from '../../src/engine/transport/session.ts';

type Interceptor = (rank: number, listener: NetworkListener) => NetworkListener;
type Kind = RouterMessage['kind'];

const packetKind = ({ header }: Packet) => (header as RouterMessage).kind;
/** The listener's view of a payload ends with its call. */
const copyPacket = ({ header, payload }: Packet): Packet => ({ header, payload: payload.slice() });

/** A listener that hands packets on as `hand` does. */
function intercept(
  hand: (give: (packet: Packet) => void, from: number, rank: number) => (packet: Packet) => void,
): Interceptor {
  return (rank, listener) => {
    const ways = new Map<number, (packet: Packet) => void>();
    return {
      packet(from, packet) {
        const way = ways.get(from) ?? hand((given) => listener.packet(from, given), from, rank);
        ways.set(from, way);
        way(packet);
      },
      onDrain: (to) => listener.onDrain(to),
      lost: (to, fault) => listener.lost(to, fault),
    };
  };
}

/** Every third message of a kind is dropped. */
export const drops = (kind: Kind): Interceptor =>
  intercept((give) => {
    let count = 0;
    return (packet) => {
      if (packetKind(packet) === kind && (count += 1) % 3 === 0) return;
      give(packet);
    };
  });

/** Shared bytes are written only after the next message of this kind. */
const sharesAfter = (kind: Kind, isMeant: (from: number, rank: number) => boolean): Interceptor =>
  intercept((give, from, rank) => {
    const late: Packet[] = [];
    return (packet) => {
      if (packetKind(packet) === 'shared' && isMeant(from, rank))
        return void late.push(copyPacket(packet));
      give(packet);
      if (packetKind(packet) === kind) late.splice(0).forEach(give);
    };
  });

const editReports = (edit: (batch: ReportBatch) => Partial<ReportBatch>): Interceptor =>
  intercept((give) => (packet) => {
    const batch = packet.header as ReportBatch;
    give(batch.kind === 'reports' ? { ...packet, header: { ...batch, ...edit(batch) } } : packet);
  });

/** A work is handed out before the bytes that came before it. */
export const worksEarly = sharesAfter('order', (from) => from === 0);
/** A report arrives before the deltas that belong to it, and has lost its fences. */
export const reportsEarly: Interceptor = (rank, listener) =>
  sharesAfter('reports', () => rank === 0)(
    rank,
    editReports(() => ({ fences: [] }))(rank, listener),
  );
/** A flush is answered before the values that it asks for are there: they come with the next one. */
export const flushesEarly: Interceptor = intercept((give, from, rank) => {
  let asked: Packet[] = [];
  let late: Packet[] = [];
  return (packet) => {
    const isHeld = packetKind(packet) === 'shared' && from > 0 && rank > 0;
    if (isHeld) return void late.push(copyPacket(packet));
    give(packet);
    if (packetKind(packet) !== 'flush') return;
    asked.forEach(give);
    asked = late;
    late = [];
  };
});

/** Spaces from here on are delta logs: the program has at most 4 tables, and 4 buffers. */
const firstLog = 8;

/** The deltas of a worker are taken for those of the next one, too. */
export const foldsTwice: Interceptor = intercept((give, _, rank) => (packet) => {
  give(packet);
  if (packetKind(packet) !== 'shared' || rank > 0) return;
  const message = packet.header as Extract<RouterMessage, { kind: 'shared' }>;
  const [space = 0, from = 0, bytes = 0] = message.ranges.slice(-3);
  if (space < firstLog) return;
  const payload = packet.payload.slice(-bytes);
  give({ header: { ...message, ranges: [space + 1, from, bytes] }, payload });
});

/** Two workers of a host are taken for each other. */
export const swapsWorkers = editReports(({ sizes: [size = 0, ...others], values }) => ({
  sizes: [...others, size],
  values: Uint8Array.of(...values.subarray(size), ...values.subarray(0, size)),
}));

/** Frames that are lost are not sent again. */
export const resendsNothing: CreateSession = (config, nowMs) =>
  new Session({ ...config, resendMs: undefined }, nowMs);
