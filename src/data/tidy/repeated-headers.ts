// Finds the copies of the header in concatenated files, from the statistics of all cells.
import type { Probes } from '../probe/shapes.ts';
import type { ColumnStats } from '../table/column-stats.ts';
import type { FieldMapping } from '../table/field-mapping.ts';

/** `noRows`: see `FieldMapping`. */
export type TableProfile = Required<Pick<FieldMapping, 'noRows'>> & {
  readonly columns: readonly ColumnStats[];
};

const hasName = ({ heading, odd: profileWarnings, texts }: ColumnStats) =>
  heading !== '' && (profileWarnings?.text === heading || texts.has(heading));

/** Removes the copies from the statistics. A numeric column identifies them: there, its cell is its heading. */
export function dropRepeatedHeaders(probes: Probes, columns: readonly ColumnStats[]): TableProfile {
  const shows = columns.find((column) => column.numbers > 0 && hasName(column));
  const areAll = columns.every((column) => column.heading === '' || column.many || hasName(column));
  if (shows === undefined || !areAll || probes.every(({ tidying }) => tidying === undefined))
    return { columns, noRows: new Map() };
  const listed = columns.find(({ many, texts, heading }) => !many && texts.has(heading));
  const lines = listed?.texts.get(listed.heading) ?? 1;
  const adjusted = columns.map((column): ColumnStats => {
    const { heading, rows, others, unread, odd: profileWarnings } = column;
    return {
      ...column,
      rows: rows - lines,
      others: others - lines,
      unread: Math.max(0, unread - lines),
      odd: profileWarnings?.text === heading ? undefined : profileWarnings,
      texts: new Map([...column.texts].filter(([text]) => text !== heading)),
    };
  });
  return { columns: adjusted, noRows: new Map([[shows.at, [shows.heading]]]) };
}

/** Extends `mapping` to drop the copies. Their label cell is the column's name, and must not become a class. */
export function skipRepeatedHeaders({ columns, noRows }: TableProfile, mapping: FieldMapping) {
  const { label } = mapping;
  const isNamed = noRows.size > 0 && label?.kind === 'class';
  const noLabels = new Map(isNamed ? [[label.at, [columns[label.at]!.heading]]] : []);
  return { ...mapping, noLabels, noRows };
}
