// Fetches the embeddings that some data needs, if the table is on disk or sharded over the hosts. The result is a model
// with only those rows, and with the tensors `marks` and `before` that number them (assembly/linear/non-empty.ts).
import { collective } from '../../../base/collective.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { findTensor, viewFloats } from '../../core/axes.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { localSamples } from '../../core/parallel/rows.ts';
import { tensorSize } from '../../store/tensors.ts';
import { readLocalRows } from '../../store/windows.ts';
import { listCentredColumns } from './stored.ts';

/** Sets the bit of each column that this host's rows use. */
function* markColumns({ host }: Session, trained: TrainedModel, data: Samples, bits: Uint8Array) {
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

/** Copies the marked rows that this host has, and returns the part of `into` that they fill. */
function* copyMarkedRows({ host }: Session, table: Tensor, bits: Uint8Array, into: Uint8Array) {
  const { rows, rowBytes } = tensorSize(table);
  const { first, last } = table.own ?? { first: 0, last: rows };
  let count = 0;
  for (let row = first; row < last; row++) {
    if (bits[row >> 3] === 0) row |= 7;
    if ((bits[row >> 3]! & (1 << (row & 7))) === 0) continue;
    into.set(
      readLocalRows(host.arena, table, { first: row, last: row + 1 }).bytes,
      count * rowBytes,
    );
    if (++count % 64 === 0) yield;
  }
  return into.subarray(0, count * rowBytes);
}

/** Each host in turn receives its marked rows from their owners. */
function exchangeRows(session: Session, table: Tensor, bits: Uint8Array, into: Uint8Array) {
  return collective(session.world, 'embeddings', async (comm) => {
    const buffer = new Uint8Array(Math.max(...(await comm.allGather(into.length))));
    for (const [rank, wanted] of (await comm.gather(bits)).entries()) {
      const owned = await runCooperatively(
        copyMarkedRows(session, table, wanted, buffer),
        session.signal,
      );
      const parts = await comm.gather(owned, rank);
      let offset = 0;
      for (const part of rank === session.world.rank ? parts : []) {
        into.set(part, offset);
        offset += part.length;
      }
    }
  });
}

/** For a sharded table, all hosts must call this. */
export async function fetchRows(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<TrainedModel> {
  const table = findTensor(trained, 'embeddings')!;
  if ((table.files ?? table.own) === undefined) return trained;
  const { arena, kernels } = session.host;
  const { rows, rowBytes } = tensorSize(table);
  const words = Math.ceil(rows / 32);
  const [marks, before] = [allocateCleared(arena, 4 * words), arena.allocate(4 * words)];
  const bits = arena.u8.subarray(marks, marks + 4 * words);
  await runCooperatively(markColumns(session, trained, data, bits), session.signal);
  const count = kernels.occurring_count(words, marks, before);
  const at = arena.allocate(count * rowBytes + 16);
  const into = arena.u8.subarray(at, at + count * rowBytes);
  if (table.own) await exchangeRows(session, table, bits, into);
  else await runCooperatively(copyMarkedRows(session, table, bits, into), session.signal);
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
