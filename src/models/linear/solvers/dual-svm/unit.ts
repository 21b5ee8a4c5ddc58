// A worker's unit of work, a lane of a problem, and the walk over its rows.
import type { PushContext } from '../../../../engine/program/program.ts';
import { visitRows, type RowReader } from '../../../../engine/dataset/rows/blocks.ts';
import type { MarginOptions, Phase, Shape } from './layout.ts';

export type MarginState = { readonly work: number; readonly rows: RowReader };

export type Push = PushContext<MarginOptions, MarginState>;

export type Of<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>;

export type Unit = {
  readonly unit: number;
  readonly problem: number;
  readonly partition: number;
  readonly shape: Shape;
  /** Rows [first, last) of the data. */
  readonly first: number;
  readonly last: number;
  readonly line: number;
  /** Address of this unit's first row in a buffer with `rowBytes` bytes per row. */
  at(name: string, rowBytes: number): number;
};

/** Calls `each` for chunks of rows, about a millisecond of work each. `row` is relative to the unit's first. */
export function chunks(
  ctx: Push,
  { first, last }: Pick<Unit, 'first' | 'last'>,
  each: (row: number, count: number, directory: number) => void,
): void {
  visitRows(ctx.state.rows, { first, last }, (rows) => {
    ctx.poll();
    each(rows.first - first, rows.last - rows.first, rows.directory);
  });
}
