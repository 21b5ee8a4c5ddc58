// Flattens the schema of a Parquet or Arrow file to the columns that the same records have in a JSON file (rows.ts). Each
// member of a struct is a field of its own, which is decoded only if one of its columns is used.
//
//   field                       columns         named by
//   scalar                      a.b             the schema
//   list of numbers, vector     a.0, a.1, …     the longest list; one column if the numbers are tags
//   other list                  a               the schema
//   map, JSON, variant          a.key, …        the values
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import { TagDetector } from '../../cells/integer-tags.ts';
import { isSparkVector, TAG_SEPARATOR } from '../../cells/lists.ts';
import type { SimpleColumn } from '../../columns/transform.ts';
import type { FieldNames } from './columns.ts';
import { flattenRecords, nameRecordColumns, type NestedField } from './nested-columns.ts';
import { mayHoldClass } from './rows.ts';

/** The lists of numbers in a batch. */
export type Vectors = {
  /** The length of the longest. */
  measure(): number;
  /** Shows them to `detector`. Returns false once they cannot be tags. */
  detectTags(detector: TagDetector): boolean;
  /** A column for each of the `positions`. Its cell is missing where a list is shorter. */
  split(positions: readonly number[]): SimpleColumn[];
};

/** A node of a schema, and how its format decodes it. Where a shortcut returns undefined, `readValues` is used. */
export type FieldNode<Batch, Source> = Pick<NestedField, 'name' | 'isLast'> & {
  /** The format's own node. */
  readonly source: Source;
  /** 'numbers' is a list of them. 'dynamic': the values name the columns. */
  readonly kind: 'scalar' | 'numbers' | 'list' | 'struct' | 'dynamic';
  /** True if it, or the item of its list, has the null type, which writers choose for a column without values. */
  readonly isNull: boolean;
  readonly isInstant: boolean;
  listMembers(): readonly FieldNode<Batch, Source>[];
  readScalars(batch: Batch): SimpleColumn;
  readValues(batch: Batch): unknown[];
  openVectors(batch: Batch): Vectors | undefined;
  joinItems?(
    batch: Batch,
    punctuation: readonly [open: string, between: string, close: string],
  ): SimpleColumn | undefined;
};

export type SchemaField<Batch, Source> = {
  readonly node: Source;
  /** Names its columns. `scan` makes a pass over the file. */
  listNames(scan: () => Iterable<Batch>): FieldNames | Promise<FieldNames>;
  /** Reads the columns at the indices `used` among its `names`. */
  read(batch: Batch, names: readonly string[], used: readonly number[]): SimpleColumn[];
};

type Context = Pick<NestedField, 'path' | 'rules'>;

const nameColumn = (name: string, isEmpty: boolean): FieldNames => ({
  names: [name],
  emptyColumns: isEmpty ? [name] : [],
});

/** Reads any node, a row at a time. `isListCell`: by default, that follows from the names. */
function createRecordField<B, S>(
  ctx: Context,
  node: FieldNode<B, S>,
  isListCell?: () => boolean,
): SchemaField<B, S> {
  const { name, isLast, isInstant } = node;
  const field = { ...ctx, name, isLast };
  return {
    node: node.source,
    listNames: (scan) =>
      nameRecordColumns(field, function* () {
        for (const batch of scan()) yield* node.readValues(batch);
      }),
    read: (batch, names, used) =>
      flattenRecords(field, node.readValues(batch), { names, used, isInstant, isListCell }),
  };
}

function longListError(path: string, name: string, width: number): SystemError {
  const rule = `a list can have at most ${limits.keysMax} numbers, one per column`;
  const actual = `"${name}" has ${width}; shorten it, or write the file without it`;
  return new SystemError('ERR_DATA', `${path}: ${rule}; ${actual}`);
}

function createVectorField<B, S>(ctx: Context, node: FieldNode<B, S>): SchemaField<B, S> {
  const [{ name }, records] = [node, createRecordField(ctx, node)];
  return {
    node: node.source,
    listNames(scan) {
      const isCell = ctx.rules.isListCell?.(name, []);
      if (isCell) return nameColumn(name, false);
      const detector = new TagDetector();
      let [width, mayBeTags] = [0, isCell === undefined];
      for (const batch of scan()) {
        const vectors = node.openVectors(batch);
        if (vectors === undefined) return records.listNames(scan);
        width = Math.max(width, vectors.measure());
        mayBeTags &&= vectors.detectTags(detector);
      }
      if (width === 0 || detector.hasTags) return nameColumn(name, width === 0);
      if (width > limits.keysMax) throw longListError(ctx.path, name, width);
      return { names: upTo(width).map((i) => `${name}.${i}`), emptyColumns: [] };
    },
    read(batch, names, used) {
      const tags =
        names.length === 1 && names[0] === name && node.joinItems?.(batch, ['[', ', ', ']']);
      if (tags) return [tags];
      const vectors = used.every((i) => names[i] === `${name}.${i}`) && node.openVectors(batch);
      return vectors ? vectors.split(used) : records.read(batch, names, used);
    },
  };
}

/** For a scalar, or a list that is one cell. */
function createCellField<B, S>(ctx: Context, node: FieldNode<B, S>): SchemaField<B, S> {
  const { between = TAG_SEPARATOR } = ctx.rules;
  return {
    node: node.source,
    listNames: () => nameColumn(node.name, node.isNull),
    read(batch, names, used) {
      const cells =
        node.kind === 'scalar'
          ? node.readScalars(batch)
          : node.joinItems?.(batch, ['', between, '']);
      return cells ? [cells] : createRecordField(ctx, node, () => false).read(batch, names, used);
    },
  };
}

export function listFields<B, S>(ctx: Context, node: FieldNode<B, S>): SchemaField<B, S>[] {
  const { kind, name } = node;
  if (kind === 'scalar' || kind === 'list') return [createCellField(ctx, node)];
  if (kind === 'numbers') return [createVectorField(ctx, node)];
  if (kind === 'dynamic') return [createRecordField(ctx, node)];
  const members = node.listMembers();
  const kinds = Object.fromEntries(
    members.map((member) => [member.name.slice(name.length + 1), member.kind]),
  );
  const mayBeVector =
    'type' in kinds &&
    /^(numbers|list|dynamic)$/.test(kinds['values'] ?? '') &&
    isSparkVector({ ...kinds, type: 1, values: [] });
  if (mayBeVector && !ctx.rules.keepsWrappers) return [createVectorField(ctx, node)];
  if (mayHoldClass(name, members.length)) return [createRecordField(ctx, node)];
  return members.flatMap((member) => listFields(ctx, member));
}
