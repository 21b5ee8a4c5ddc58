// Names the columns of a Parquet file, and assigns each to its field.
import type { ColumnFile } from '../../columns/source.ts';
import type { FieldNames } from './columns.ts';
import type { LeafBatch } from './parquet-cursor.ts';
import type { Field } from './parquet-fields.ts';
import { assembleValues } from './parquet-records.ts';
import { nameNode, type SchemaNode } from './parquet-schema.ts';
import { chooseFlatteningRules, flattenValue, mergeColumns } from './rows.ts';

/** `owners`: see `TypedSource`. */
export type ColumnNames = {
  readonly names: readonly string[];
  readonly owners: readonly number[];
  readonly emptyColumns?: readonly string[];
};

type Table = {
  /** The top-level nodes, in the order of the fields. */
  readonly nodes: readonly SchemaNode[];
  readonly fields: readonly Field[];
  readonly canScan: (field: Field) => boolean;
  /** Makes a pass over the file. */
  readonly scan: (fields: readonly Field[]) => Iterable<LeafBatch>;
};

/** The names in the order in which the rows introduce them. */
async function listNamesByRows(source: ColumnFile, { nodes, fields, scan }: Table) {
  const { columns } = await mergeColumns(
    source.path,
    chooseFlatteningRules(source),
    (rules, add) => {
      for (const batch of scan(fields)) {
        const values = nodes.map((node) => assembleValues(node, batch));
        for (let row = 0; row < batch.rows; row++)
          add((put) =>
            nodes.forEach((node, i) => flattenValue(nameNode(node), values[i]![row], put, rules)),
          );
      }
    },
  );
  return columns.names;
}

/**
 * Earlier versions read only the last of the columns with one name, and ordered nested columns by the rows. That order
 * matters to their checkpoints, which identify columns by position.
 */
async function restoreLegacyNames(
  source: ColumnFile,
  table: Table,
  current: ColumnNames,
): Promise<ColumnNames> {
  const { knownColumns: known = [] } = source;
  // A model with duplicate names comes from another format.
  if (new Set(known).size < known.length) return current;
  const owners = new Map(current.names.map((name, i) => [name, current.owners[i]!]));
  const isNested = table.nodes.some(
    (node) => node.children.length > 0 || !owners.has(nameNode(node)),
  );
  const needsOrder = known.length === 0 && isNested && table.fields.every(table.canScan);
  const names = needsOrder ? await listNamesByRows(source, table) : [...owners.keys()];
  return { ...current, names, owners: names.map((name) => owners.get(name) ?? -1) };
}

export async function nameColumns(source: ColumnFile, table: Table): Promise<ColumnNames> {
  if (source.names && source.owners) return { names: source.names, owners: source.owners };
  const lists: FieldNames[] = [];
  for (const field of table.fields)
    lists.push(
      table.canScan(field)
        ? await field.listNames(() => table.scan([field]))
        : { names: [nameNode(field.node)], emptyColumns: [] },
    );
  const current = {
    names: lists.flatMap(({ names }) => names),
    owners: lists.flatMap(({ names }, i) => names.map(() => i)),
    emptyColumns: lists.flatMap(({ emptyColumns }) => emptyColumns),
  };
  return source.legacyTypes ? restoreLegacyNames(source, table, current) : current;
}
