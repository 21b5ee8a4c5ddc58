// The first lines of a table as the probes and the tidy stage see them, and the rewrites that they may ask for.
import type { Tidying } from '../tidy/findings.ts';
import type { HeadLine } from './head.ts';
import type { Message } from '../../base/message.ts';

export type SplitLine = { readonly line: HeadLine; readonly cells: readonly string[] };

export type Dialect = {
  readonly delimiter: string;
  readonly columns: number;
  /** Column names; empty if there is no header. An unnamed column has ''. */
  readonly names: readonly string[];
  /** The first row; undefined if the lines end before it. */
  readonly first: HeadLine | undefined;
  /** Lines of the table, from the header on. */
  readonly lines: readonly SplitLine[];
  readonly rows: readonly (readonly string[])[];
  /** Undefined if the tidy stage is off. */
  readonly tidying: Tidying | undefined;
  /** Warnings about guesses that could be wrong. Each names the option that overrides it. */
  readonly doubts: readonly Message[];
};

type WriteRow = (cells: readonly (string | undefined)[]) => void;

/** A streaming rewrite of a table: takes the cells of each line, and writes rows. */
export type TableRewriter = {
  readonly was: string;
  /** Names of the columns; empty if the table has none. 'first': they are the first row that the rewriter writes. */
  readonly names: readonly string[] | 'first';
  readonly notes: readonly Message[];
  /** The layout is a guess that could be wrong. */
  readonly doubt?: boolean;
  /** Number of the first line to take, from 1. */
  readonly firstLine: number;
  take(cells: readonly string[], write: WriteRow, line: number): void;
  /** Returns notes on cells that are left out. */
  end?(write: WriteRow): readonly Message[] | undefined;
};

/** A rewriter, and the delimiter of the lines that it takes. */
export type TableLayout = {
  readonly layer: TableRewriter;
  readonly delimiter: string;
  readonly tidying?: Tidying | undefined;
};
