// Reads the dense tables of a finished run.
import type { RunResult } from '../../engine/supervisor/host.ts';
import type { Session, Tensor } from '../core/model.ts';
import type { ReadRow } from './sums.ts';

type Table = RunResult['plan']['tables'][number];

/** Bytes to process in one step. The thread yields to the event loop between steps. */
export const stepBytes = 2 ** 24;

export const typeField = ({ type }: Table) => (type === 'i32' ? { type: 'I32' as const } : {});

/**
 * Turns a dense table into a tensor in place: the run is over, so its rows can be packed without padding. With
 * cacheRows, a host has only its own rows.
 */
export function* denseTensor(
  { host: { kernels } }: Session,
  table: Table,
): Generator<void, Tensor> {
  const { name, rows, columns, rowBytes, cache } = table;
  const { own, base: at } = cache ?? { own: { first: 0, last: rows }, base: table.at };
  const count = own.last - own.first;
  const bytes = columns * 4;
  const rowsPerStep = bytes === rowBytes ? 0 : Math.ceil(stepBytes / rowBytes);
  for (let row = 0; row < count && rowsPerStep > 0; row += rowsPerStep) {
    const [from, to] = [at + row * rowBytes, at + row * bytes];
    kernels.rows_repack(Math.min(rowsPerStep, count - row), bytes, rowBytes, bytes, from, to);
    yield;
  }
  return { name, shape: [rows, columns], at, ...(cache && { own }), ...typeField(table) };
}

/** Returns a function that reads a row of the run's tables from the host's memory. */
export function createTableReader({ host: { arena } }: Session, { plan }: RunResult): ReadRow {
  return (name, row) => {
    const table = plan.tables.find((each) => each.name === name);
    if (table === undefined || row >= table.rows) return [];
    const from = (table.at + row * table.rowBytes) / 4;
    return arena.i32.subarray(from, from + table.columns);
  };
}
