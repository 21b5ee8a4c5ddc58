// Moves per-row arrays by a permutation, within a host and between hosts: one all-to-all per round, with a budget for
// each host. Every host derives the same rounds, so messages hold only values. A round reads all of its rows before it
// writes any, so an array can be its own destination.
import { limits } from '../../base/limits.ts';
import { lowerBound } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Move, RowPermutation } from './permutation.ts';
import { exchangeRound, type Span, type SpanHost } from './spans.ts';
import { nextTurn } from '../../base/next-turn.ts';

/** An array with values for each row of this host: appends the spans of some rows to a list, in order. */
export type RowArray = (rows: Range, spans: Span[]) => void;

/** An array that has spans in each block. `addSpans` gets the index of a block, and rows that count from its first. */
export function viewByBlock(
  { first: hostFirst, blocks }: Pick<Samples, 'first' | 'blocks'>,
  addSpans: (block: number, rows: Range, spans: Span[]) => void,
): RowArray {
  const starts = [hostFirst];
  for (const { rows } of blocks) starts.push(starts.at(-1)! + rows);
  return ({ first, last }, spans) => {
    for (let block = lowerBound(starts, first + 1) - 1; starts[block]! < last; block++) {
      const start = starts[block]!;
      const end = Math.min(last, starts[block + 1]!);
      addSpans(block, { first: Math.max(0, first - start), last: end - start }, spans);
    }
  };
}

export type Transfer = { readonly source: RowArray; readonly destination: RowArray };

export type Exchange = SpanHost & {
  /** By rank: the end of the host's range of rows. */
  readonly rowEnds: readonly number[];
  readonly permutation: RowPermutation;
  /** Mean bytes of a row; the same on all hosts. */
  readonly rowBytes: number;
};

/** Maximum moves of a round for each host, so that the event loop runs often. Between hosts, each round waits for the network. */
const countMaxMoves = (hosts: number) => (hosts > 1 ? 32_768 : 4096);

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
      sent[sender]! += Math.max(move.count * rowBytes, budget / countMaxMoves(rowEnds.length));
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
      const from = move.from + done;
      const to = move.to + done;
      const sender = findHost(rowEnds, from);
      const receiver = findHost(rowEnds, to);
      const count = Math.min(move.count - done, rowEnds[sender]! - from, rowEnds[receiver]! - to);
      if (sender === rank) {
        const rows = { first: from, last: from + count };
        for (const { source } of all) source(rows, sent[receiver]!);
      }
      if (receiver === rank) {
        const rows = { first: to, last: to + count };
        for (const { destination } of all) destination(rows, received[sender]!);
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
    await nextTurn();
  }
}
