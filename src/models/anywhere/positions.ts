// The rows of a model whose training file had no header. Its columns are named by their positions, as `readTable` names them.
import type { Schema } from '../../engine/dataset/schema.ts';
import type { Row } from './cells.ts';

/** The row object for the cells of a line, with or without its label. Undefined for a list of another length. */
export function keyByPosition(
  cells: ArrayLike<unknown>,
  { fields, label }: Schema,
): Row | undefined {
  const lacksLabel = label !== null && cells.length === fields - 1;
  if (cells.length !== fields && !lacksLabel) return undefined;
  const toKey = (at: number) => (lacksLabel && at >= label.at ? at + 1 : at);
  return Object.fromEntries(Array.from(cells, (cell, at) => [toKey(at), cell])) as Row;
}
