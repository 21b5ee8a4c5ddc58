// A worker's unit of work (one replica of a problem), and iteration over its rows.
import type { PushContext } from '../../../../engine/program/program.ts';
import { visitRows, type RowReader } from '../../../../engine/dataset/rows/blocks.ts';
import type { MarginOptions, Phase, Shape } from './layout.ts';
import type { SumName } from './sums.ts';

export type MarginState = { readonly work: number; readonly rows: RowReader };

export type Push = PushContext<MarginOptions, MarginState>;

export type PhaseOfKind<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>;

export type Unit = {
  readonly unit: number;
  readonly problem: number;
  readonly partition: number;
  readonly shape: Shape;
  /** Rows [first, last) of the data. */
  readonly first: number;
  readonly last: number;
  readonly line: number;
  /** Address of this unit's zeroed term of a sum; 0 if the phase has no such sum. */
  term(name: SumName): number;
  /** Address of this unit's first row in a buffer with `rowBytes` bytes per row. */
  at(name: string, rowBytes: number): number;
};

/** Calls `visit` for chunks of rows, about a millisecond of work each. `row` is relative to the unit's first. */
export function forEachChunk(
  ctx: Push,
  { first, last }: Pick<Unit, 'first' | 'last'>,
  visit: (row: number, count: number, directory: number) => void,
): void {
  visitRows(ctx.state.rows, { first, last }, (rows) => {
    ctx.poll();
    visit(rows.first - first, rows.last - rows.first, rows.directory);
  });
}
