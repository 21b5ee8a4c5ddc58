// A drawn table: its rows, and what the generator knows about its columns. Only the peer is told their kinds.

export type Cell = number | string | null;
export type Row = Readonly<Record<string, Cell>>;

/** `positive`: numbers above 0, which the losses with a log link need. */
export type Target = 'classes' | 'numbers' | 'positive' | 'none';

export type Column = {
  readonly name: string;
  readonly kind: 'number' | 'category' | 'text' | 'tags';
};

export type Table = {
  readonly columns: readonly Column[];
  readonly train: readonly Row[];
  /** Further rows of the same kind, for a warm start. */
  readonly more: readonly Row[];
  readonly test: readonly Row[];
  /** Its source and its drawn properties, for the report. */
  readonly traits: readonly string[];
};

/** What a model needs of its table. */
export type TableRequest = {
  readonly target: Target;
  readonly maxRows: number;
  readonly isBinary?: boolean;
};

export const [labelColumn, weightColumn] = ['outcome', 'repeats'];

export const listNumeric = ({ columns }: Table): string[] =>
  columns.filter(({ kind }) => kind === 'number').map(({ name }) => name);

/** Applies a change to the rows of all parts. */
export const mapRows = (table: Table, change: (row: Row) => Row): Table => ({
  ...table,
  train: table.train.map(change),
  more: table.more.map(change),
  test: table.test.map(change),
});

/** Applies a change to the numbers in some columns. `index`: the column's place among `names`. */
export const mapNumbers = (
  table: Table,
  names: readonly string[],
  change: (value: number, index: number) => Cell,
): Table =>
  mapRows(table, (row) => {
    const changed = { ...row };
    names.forEach((name, index) => {
      const value = row[name];
      if (typeof value === 'number') changed[name] = change(value, index);
    });
    return changed;
  });
