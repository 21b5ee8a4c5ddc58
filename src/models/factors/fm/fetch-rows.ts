// Fetches the embeddings that some data needs, if the table is on disk, sharded over the hosts, or not expanded yet. The result
// is a model with only those rows, and with the tensors `marks` and `before` that number them (assembly/linear/non-empty.ts).
import { collective } from '../../../base/collective.ts';
import { limits } from '../../../base/limits.ts';
import { lowerBound, maxBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { localSamples } from '../../core/parallel/rows.ts';
import { tensorSize } from '../../store/tensors.ts';
import { readLocalRows } from '../../store/windows.ts';
import { listCentredColumns, type FmFacts } from './stored.ts';

/** Sets the bit of each column that this host's rows use. */
function* markColumns(
  { host }: Session,
  trained: TrainedModel<FmFacts>,
  data: Samples,
  bits: Uint8Array,
) {
  const { arena, kernels } = host;
  const mark = (column: number) => (bits[column >> 3]! |= 1 << (column & 7));
  if (data.storage !== 'csr') {
    for (let column = 0; column < data.columns; column++) mark(column);
    return;
  }
  const centres = findTensor(trained, 'centres');
  if (centres) listCentredColumns(viewFloats(arena, centres)).forEach(mark);
  for (const [, part] of iterateParts(host, localSamples(data))) {
    for (const { nonzeros, rowStart, index } of part.blocks) {
      kernels.occurring_mark(nonzeros, index + 4 * arena.i32[rowStart / 4]!, bits.byteOffset);
      yield;
    }
  }
}

function listMarked(bits: Uint8Array, count: number): Int32Array {
  const rows = new Int32Array(count);
  for (let row = 0, listed = 0; listed < count; row++) {
    if (bits[row >> 3] === 0) row |= 7;
    else if (bits[row >> 3]! & (1 << (row & 7))) rows[listed++] = row;
  }
  return rows;
}

/** Copies rows that this host has. */
function copyRows({ host, signal }: Session, table: Tensor, rows: Int32Array, into: Uint8Array) {
  function* steps() {
    for (const [i, row] of rows.entries()) {
      const { bytes } = readLocalRows(host.arena, table, { first: row, last: row + 1 });
      into.set(bytes, i * bytes.length);
      if (i % 64 === 63) yield;
    }
    return into;
  }
  return runCooperatively(steps(), signal);
}

/** Expands rows from the tables of the training. `into` is in the arena. */
function pickRows({ host, signal }: Session, table: Tensor, rows: Int32Array, into: Uint8Array) {
  const { rowBytes } = tensorSize(table);
  const list = allocateIntegers(host.arena, rows);
  const steps = forEachRange(rows.length, rowBytes / 4, (first, last) =>
    table.pick!(list + 4 * first, last - first, into.byteOffset + first * rowBytes),
  );
  return runCooperatively(steps, signal);
}

/** Gets ascending rows from their owners. A round is an all-to-all of requests and one of answers, of limited size. */
export function exchangeRows(session: Session, table: Tensor, rows: Int32Array, into: Uint8Array) {
  const { rowBytes } = tensorSize(table);
  const step = Math.ceil(limits.shuffleRoundBytes / session.world.size / rowBytes);
  return collective(session.world, 'embeddings', async (comm) => {
    const shares = (await comm.allGather(table.own!)).map(({ first, last }) => ({
      first: lowerBound(rows, first),
      last: lowerBound(rows, last),
    }));
    const longest = await comm.allGather(maxBy(shares, ({ first, last }) => last - first));
    for (let done = 0; done < maxBy(longest); done += step) {
      const lists = shares.map(({ first, last }) =>
        rows.subarray(first, last).slice(done, done + step),
      );
      const answers: Uint8Array[] = [];
      for (const request of await comm.allToAll(
        lists.map(({ buffer }) => new Uint8Array(buffer)),
      )) {
        const wanted = new Int32Array(new Uint8Array(request).buffer);
        answers.push(
          await copyRows(session, table, wanted, new Uint8Array(wanted.length * rowBytes)),
        );
      }
      for (const [owner, answer] of (await comm.allToAll(answers)).entries()) {
        if (answer.length > 0) into.set(answer, (shares[owner]!.first + done) * rowBytes);
      }
    }
  });
}

/** For a sharded table, all hosts must call this. */
export async function fetchRows(
  session: Session,
  trained: TrainedModel<FmFacts>,
  data: Samples,
): Promise<TrainedModel<FmFacts>> {
  const table = findTensor(trained, 'embeddings')!;
  if ((table.files ?? table.own ?? table.pick) === undefined) return trained;
  const { arena, kernels } = session.host;
  const { rows, rowBytes } = tensorSize(table);
  const words = Math.ceil(rows / 32);
  const [marks, before] = [allocateCleared(arena, 4 * words), arena.allocate(4 * words)];
  const bits = arena.u8.subarray(marks, marks + 4 * words);
  await runCooperatively(markColumns(session, trained, data, bits), session.signal);
  const count = kernels.occurring_count(words, marks, before);
  const at = arena.allocate(count * rowBytes + 16);
  const into = arena.u8.subarray(at, at + count * rowBytes);
  const fetch = table.pick ? pickRows : table.own ? exchangeRows : copyRows;
  await fetch(session, table, listMarked(bits, count), into);
  const fetched: readonly Tensor[] = [
    { name: table.name, shape: table.shape.with(0, count), at },
    { name: 'marks', shape: [words], type: 'I32', at: marks },
    { name: 'before', shape: [words], type: 'I32', at: before },
  ];
  return {
    ...trained,
    tensors: [...trained.tensors.filter((other) => other !== table), ...fetched],
  };
}
