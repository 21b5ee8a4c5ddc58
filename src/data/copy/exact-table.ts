// A file whose columns are read as exact values (cells/exact-values.ts), and how columns are found in it by name.
import type { ExactField, ExactType } from '../cells/exact-values.ts';
import type { RowChunk } from '../columns/source.ts';
import { deduplicateNames } from '../../base/column-names.ts';
import { matchColumns } from '../../base/column-names.ts';

/** Some rows, with the values of each requested column. */
export type ExactRows = {
  readonly rows: number;
  readonly columns: readonly (readonly unknown[])[];
};

export type ExactTable = {
  readonly fields: readonly ExactField[];
  /** Set if the metadata says that there are no rows. The types of such a file are often arbitrary. */
  readonly isEmpty?: boolean;
  listChunks(): readonly RowChunk[];
  read(chunk: RowChunk, columns: readonly number[]): Iterable<ExactRows>;
};

/** `members`: the path below the column, through its structs. */
type FoundField = {
  readonly column: number;
  readonly members: readonly string[];
  readonly type: ExactType;
};

const listUniqueNames = (fields: readonly ExactField[]) =>
  deduplicateNames(fields.map(({ name }) => name));

/** Finds a column or a member such as `user.id`: by its name, by its name in any case, or by its position in `lead`, from 0. */
export function findField(
  fields: readonly ExactField[],
  wanted: string,
  lead = fields,
): FoundField | undefined {
  const flatten = (field: FoundField & ExactField): (FoundField & ExactField)[] =>
    (field.type.kind === 'struct' ? field.type.fields : []).flatMap(({ name, type }) => {
      const member = {
        ...field,
        name: `${field.name}.${name}`,
        members: [...field.members, name],
        type,
      };
      return [member, ...flatten(member)];
    });
  const names = listUniqueNames(fields);
  const columns = fields.map(({ type }, column) => ({
    name: names[column]!,
    type,
    column,
    members: [],
  }));
  const all = [...columns, ...columns.flatMap(flatten)];
  const find = (text: string) => matchColumns(all, text)[0];
  if (!/^\d+$/.test(wanted)) return find(wanted);
  const leadName = listUniqueNames(lead)[Number(wanted)];
  const inPlace = leadName && lead.length !== fields.length ? undefined : columns[Number(wanted)];
  return find(wanted) ?? (leadName ? find(leadName) : undefined) ?? inPlace;
}

export const toStringFields = (names: Iterable<string>): readonly ExactField[] =>
  Array.from(names, (name) => ({ name, type: { kind: 'string' } }));
