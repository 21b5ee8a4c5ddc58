// Moves per-row arrays by a permutation, within a host and between hosts: one all-to-all per round, with a budget for
// each host. Every host derives the same rounds, so messages hold only values. A round reads all of its rows before it
// writes any, so an array can be its own destination.
import { limits } from '../../base/limits.ts';
import { lowerBound } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { Move, RowPermutation } from './permutation.ts';
import { exchangeRound, type Span, type SpanHost } from './spans.ts';

/** An array with values for each row of this host: returns where the values of some rows are, in order. */
export type RowArray = (rows: Range) => readonly Span[];

export type Transfer = { readonly source: RowArray; readonly destination: RowArray };

export type Exchange = SpanHost & {
  /** By rank: the end of the host's range of rows. */
  readonly rowEnds: readonly number[];
  readonly permutation: RowPermutation;
  /** Mean bytes of a row; the same on all hosts. */
  readonly rowBytes: number;
};

/** Maximum moves of a round for each host, so that the event loop runs often. */
const roundMovesMax = 4096;

const findHost = (rowEnds: readonly number[], row: number) => lowerBound(rowEnds, row + 1);

/** The moves of each round that read or write rows of this host. A round ends when any host has used its budget. */
function* listRounds(exchange: Exchange): Generator<readonly Move[]> {
  const { permutation, rowBytes, rowEnds, rank } = exchange;
  const [first, last] = [rowEnds[rank - 1] ?? 0, rowEnds[rank]!];
  const isLocal = (row: number, count: number) => row < last && row + count > first;
  const budget = limits.shuffleRoundBytes;
  // Rows trade places, so a host receives as many as it sends.
  const sent = new Float64Array(rowEnds.length);
  let round: Move[] = [];
  let isFull = false;
  for (const group of permutation.listGroups()) {
    if (isFull) {
      yield round;
      [round, isFull] = [[], false];
      sent.fill(0);
    }
    for (const move of group) {
      if (isLocal(move.from, move.count) || isLocal(move.to, move.count)) round.push(move);
      const sender = findHost(rowEnds, move.from);
      sent[sender]! += Math.max(move.count * rowBytes, budget / roundMovesMax);
      isFull ||= sent[sender]! >= budget;
    }
  }
  yield round;
}

/** The spans that this host sends in a round, by receiver, and those that it receives, by sender. */
function planRound({ rank, rowEnds }: Exchange, round: readonly Move[], all: readonly Transfer[]) {
  const [sent, received] = [rowEnds.map((): Span[] => []), rowEnds.map((): Span[] => [])];
  for (const move of round) {
    // A run may lie on several hosts.
    for (let done = 0; done < move.count;) {
      const [from, to] = [move.from + done, move.to + done];
      const [sender, receiver] = [findHost(rowEnds, from), findHost(rowEnds, to)];
      const count = Math.min(move.count - done, rowEnds[sender]! - from, rowEnds[receiver]! - to);
      for (const { source, destination } of all) {
        if (sender === rank) sent[receiver]!.push(...source({ first: from, last: from + count }));
        if (receiver === rank) {
          received[sender]!.push(...destination({ first: to, last: to + count }));
        }
      }
      done += count;
    }
  }
  return { sent, received };
}

/** Writes each row of the sources to its new position in the destinations. All hosts must call it. */
export async function moveRows(exchange: Exchange, transfers: readonly Transfer[]): Promise<void> {
  for (const round of listRounds(exchange)) {
    await exchangeRound(exchange, planRound(exchange, round, transfers));
    await new Promise((resolve) => setImmediate(resolve));
  }
}
