// Turns rows into batches of typed columns. Nested objects are flattened as in JSON files: `size.width`.
import { foldName } from '../../../data/table/names.ts';
import { attempt } from '../../../base/attempt.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { areIntegerTexts, nameTagColumn, TagDetector } from '../../../data/cells/integer-tags.ts';
import { formatTruncatedList, incrementCount, sumBy } from '../../../base/lists.ts';
import { listParentNames, toVectorName, isVectorText } from '../../../data/cells/lists.ts';
import {
  expandVector,
  findRespelledKey,
  lookUpColumn,
  toRecord,
  type VectorCache,
} from '../../../data/cells/records.ts';
import {
  classifyNested,
  formatListCell,
  invalidCellError,
  isCell,
  isList,
  isRecord,
  type List,
} from '../../../data/cells/values.ts';
import { checkSparsity } from '../../../data/cells/sparse-keys.ts';
import type { Cell } from '../../../data/convert/tables/cells.ts';
import type { ColumnBatch, LazyColumn } from '../../../data/load-samples.ts';
import { ColumnBuilder, type BatchUsage } from './column-builder.ts';
import type { FieldRules, FieldSelection } from './field-selection.ts';
import { unwrapValue } from '../../../data/cells/extended-json.ts';

/** A key of the rows, or of an object in them. */
export type Field = {
  readonly key: string;
  /** The dotted name of its column. */
  readonly name: string;
  readonly isRead: boolean;
  readonly keepsWrappers: boolean;
  readonly convert: (value: unknown) => unknown;
  /** Undefined until it has held a cell. */
  column: ColumnBuilder | undefined;
  members: Members | undefined;
  /** Whether it has a column for each number of a vector. In training, its first string decides that for strings. */
  isVector: boolean | undefined;
  /** True once it has held a list that is no vector. */
  hasWords: boolean;
  /** The number of rows that have given it a cell, which may be null. */
  cells: number;
  nulls: number;
  /** 1 if each row must have it, else 0. */
  readonly required: number;
};

/** `order`: the keys of the previous object. Most rows repeat it, which saves the lookup in `byKey`. */
type Members = {
  readonly prefix: string;
  readonly order: Field[];
  readonly byKey: Map<string, Field>;
};

const createMembers = (prefix: string): Members => ({ prefix, order: [], byKey: new Map() });

const isWrapper = (value: unknown) => isRecord(value) && unwrapValue(value) !== undefined;

/** The numbers of a string in a field of vectors; else the string. */
function expandText(field: Field, text: string): unknown {
  if (text === '') return null;
  const vector = expandVector(text);
  field.isVector ??= vector !== undefined && isVectorText(text, vector.length);
  return field.isVector ? (vector ?? text) : text;
}

export class BatchBuilder {
  /** Rows in the current batch, and in all batches before it. */
  rows = 0;
  firstRow = 0;
  /** All columns so far, in order of appearance. Undefined for a column that is not read. */
  readonly columns = new Map<string, ColumnBuilder | undefined>();
  readonly labels: ReadonlyMap<string, Set<Cell>>;
  readonly #usage: BatchUsage = { columns: 0, characters: 0 };
  /** The columns that are read, and the values of all row objects. */
  readonly #size = { columns: 0, values: 0 };
  readonly #top = createMembers('');
  /** The nested objects that enclose the current value. */
  readonly #parents: unknown[] = [];
  /** The fields with lists of numbers. `column` has each list in one cell, as long as they may be tags. */
  readonly #lists = new Map<
    string,
    { readonly detector: TagDetector; readonly column: ColumnBuilder }
  >();
  readonly #fields: Field[] = [];
  /** The required cells of the current row. */
  #requiredCells = 0;
  readonly #required: ReadonlySet<string>;
  /** The needed columns that some row spells with other case or spaces. */
  readonly #respelled = new Set<string>();
  /** The keys whose cells went to such columns. */
  readonly #aliases = new Set<string>();
  readonly #neededByFoldedName: ReadonlyMap<string, string>;
  readonly #selection: FieldSelection;
  readonly #rules: FieldRules;

  /** `labels`: sets that collect the distinct cells of some columns. */
  constructor(
    selection: FieldSelection,
    rules: FieldRules,
    labels: ReadonlyMap<string, Set<Cell>>,
  ) {
    this.#selection = selection;
    this.#required = new Set(selection.required);
    this.#neededByFoldedName = new Map(selection.needed?.map((name) => [foldName(name), name]));
    this.#rules = rules;
    this.labels = labels;
  }

  /** The size of the current batch, counted in cells of 8 bytes. */
  get cells(): number {
    return this.rows * (this.#usage.columns + 1) + (this.#usage.characters >> 3);
  }

  /** The number of columns that the current batch has values of. */
  get width(): number {
    return this.#usage.columns;
  }

  createColumn(name: string, distinct: Set<Cell> | undefined): ColumnBuilder {
    return new ColumnBuilder(this.#usage, distinct, this.#rules.findDateRule(name));
  }

  /** Adds a column that has no cells in the builder. */
  declareColumn(name: string): void {
    if (!this.columns.has(name)) this.columns.set(name, undefined);
  }

  findField(key: string, { prefix, byKey }: Members = this.#top): Field {
    let field = byKey.get(key);
    if (field === undefined) {
      const name = prefix + key;
      field = {
        key,
        name,
        isRead: this.#selection.isRead(name),
        keepsWrappers: this.#rules.keepsWrappers(name),
        convert: this.#rules.findConverter(name),
        column: undefined,
        members: undefined,
        isVector: this.#rules.isVector(name),
        hasWords: false,
        cells: 0,
        nulls: 0,
        required: Number(this.#required.has(name)),
      };
      byKey.set(key, field);
      if (field.isRead) this.#fields.push(field);
      const needed = this.#neededByFoldedName.get(foldName(name));
      if (needed !== undefined && needed !== name) this.#respelled.add(needed);
      if (!field.isRead) this.declareColumn(name);
    }
    return field;
  }

  #openColumn(field: Field): ColumnBuilder {
    this.#size.columns += 1;
    field.column =
      this.columns.get(field.name) ?? this.createColumn(field.name, this.labels.get(field.name));
    this.columns.set(field.name, field.column);
    return field.column;
  }

  /** Sets a field of the current row. @throws ERR_CONFIG */
  putValue(field: Field, value: unknown): void {
    if (field.keepsWrappers && isWrapper(value)) return this.#putCompound(field, value);
    let cell = field.convert(value);
    if (typeof cell === 'string' && field.isVector !== false) cell = expandText(field, cell);
    if (!isCell(cell)) return this.#putCompound(field, cell);
    (field.column ?? this.#openColumn(field)).put(this.rows, cell);
    // JSON drops a key whose value is undefined.
    if (value !== undefined) this.#countCell(field);
    if (value === null) field.nulls += 1;
  }

  #countCell(field: Field): void {
    field.cells += 1;
    this.#requiredCells += field.required;
  }

  #formatPath({ name }: Field): string {
    return `rows[${this.firstRow + this.rows}].${name}`;
  }

  #putCompound(field: Field, value: unknown): void {
    const parents = this.#parents;
    if (!isList(value) && !isRecord(value)) throw invalidCellError(this.#formatPath(field), value);
    if (parents.includes(value) || parents.length >= limits.nestingMax) {
      const rule = `${this.#formatPath(field)} must not contain itself, or be nested more than ${limits.nestingMax} levels deep`;
      throw new SystemError('ERR_CONFIG', `${rule}; table.drop leaves a field out`);
    }
    parents.push(value);
    field.members ??= createMembers(`${field.name}.`);
    const nested = classifyNested(value, field, () => this.#formatPath(field));
    if (nested.kind === 'record') this.#putRecord(field.members, toRecord(nested.members));
    else this.#putItems(field, nested.items, nested.kind === 'vector');
    parents.pop();
  }

  /** Integers as strings are numbers, unless the field has other strings too. */
  #putItems(field: Field, items: List, areNumbers: boolean): void {
    if (items.length === 0) return this.#putList(field, items);
    const mayBeVector = areNumbers || (!field.hasWords && areIntegerTexts(items));
    if (this.#rules.isVector(field.name) ?? mayBeVector) return this.#putVector(field, items);
    const isUndecided = this.#lists.get(field.name)?.detector.hasIntegerTexts;
    if (isUndecided && Array.from(items).every(isCell)) return this.#putTags(field, items);
    field.hasWords = true;
    this.#putList(field, items);
  }

  #putList(field: Field, items: List): void {
    // Objects in a list may refer back to their row.
    const text = attempt(() => formatListCell(Array.from(items)));
    if (text === undefined || this.#rules.refusesLists(field.name))
      throw invalidCellError(this.#formatPath(field), items);
    (field.column ?? this.#openColumn(field)).put(this.rows, text === '' ? null : text);
    this.#countCell(field);
  }

  #putVector(field: Field, items: List): void {
    if (this.#rules.detectsTags) this.#putTags(field, items);
    const members = field.members!;
    this.#size.values += items.length;
    for (let i = 0; i < items.length; i++) {
      const item =
        members.order[i]?.key === `${i}`
          ? members.order[i]!
          : (members.order[i] = this.findField(`${i}`, members));
      if (item.isRead) this.putValue(item, items[i]);
    }
  }

  #putTags({ name }: Field, items: List): void {
    if (!this.#lists.has(name))
      this.#lists.set(name, {
        detector: new TagDetector(),
        column: this.createColumn(name, undefined),
      });
    const { detector, column } = this.#lists.get(name)!;
    if (detector.add(items)) column.put(this.rows, formatListCell(Array.from(items)));
  }

  #putRecord(members: Members, record: Readonly<Record<string, unknown>>): void {
    const { order } = members;
    const row = this.rows;
    let position = 0;
    for (const key in record) {
      // V8 drops this check from a for-in loop, but neither Object.hasOwn nor a call through a variable.
      if (!Object.prototype.hasOwnProperty.call(record, key)) continue;
      let field = order[position];
      if (field === undefined || field.key !== key)
        field = order[position] = this.findField(key, members);
      position += 1;
      if (!field.isRead) continue;
      const value = record[key];
      const { column } = field;
      const isPut =
        column !== undefined &&
        (typeof value === 'number'
          ? column.tryNumber(row, value)
          : typeof value === 'string' && field.isVector === false && column.tryString(row, value));
      if (isPut) this.#countCell(field);
      else this.putValue(field, value);
    }
    this.#size.values += position;
  }

  /** For a table of row objects. @throws ERR_LIMIT if their keys are data */
  checkKeys(): void {
    const size = { ...this.#size, rows: this.firstRow + this.rows };
    if (this.#rules.takesAllKeys) checkSparsity('rows', size, this.columns.keys());
  }

  /** Gives a needed column the cell that the row has under another spelling, as `predictOne` does. */
  #putRespelled(row: object, name: string): void {
    const key = lookUpColumn(row, name) === undefined ? findRespelledKey(row, name) : undefined;
    if (key === undefined) return;
    this.#aliases.add(key);
    this.putValue(this.findField(name), lookUpColumn(row, key));
  }

  /** @throws ERR_DATA if the row lacks a required column */
  #checkRequired(row: object): void {
    const vectors: VectorCache = new Map();
    for (const name of this.#required) {
      const convert = this.#rules.findConverter(name);
      const value = lookUpColumn(row, name, { vectors, convert });
      if (isRecord(value)) throw invalidCellError(this.#formatPath(this.findField(name)), value);
      if (value !== undefined) continue;
      if (findRespelledKey(row, name) !== undefined) continue;
      const rule = `rows[${this.firstRow + this.rows}] must have "${name}" (use null for a missing value)`;
      const keys = formatTruncatedList(Object.keys(toRecord(row)), 20);
      throw new SystemError('ERR_DATA', `${rule}, got ${keys || 'no field'}`);
    }
  }

  /** Asks an instance for the columns of a model. False if it lacks one under that exact name. */
  #putNeeded(row: object, needed: readonly string[]): boolean {
    let hasAll = true;
    const vectors: VectorCache = new Map();
    for (const name of needed) {
      const value = lookUpColumn(row, name, { vectors, convert: this.#rules.findConverter(name) });
      if (value === undefined) hasAll = false;
      else this.putValue(this.findField(name), value);
    }
    for (const name of this.#selection.surplus ?? []) {
      const value = lookUpColumn(row, name, { vectors }) ?? null;
      if (value !== null) this.putValue(this.findField(name), value);
    }
    return hasAll;
  }

  /** Sets the fields of the current row. @throws ERR_CONFIG, ERR_DATA */
  putRow(row: object): void {
    const { needed } = this.#selection;
    this.#requiredCells = 0;
    if (Object.getPrototypeOf(row) === Object.prototype) this.#putRecord(this.#top, row as never);
    else if (needed === undefined || !this.#putNeeded(row, needed))
      this.#putRecord(this.#top, toRecord(row));
    if (this.#respelled.size > 0) for (const name of this.#respelled) this.#putRespelled(row, name);
    // An instance may have been read twice.
    const isCounted = Object.getPrototypeOf(row) === Object.prototype;
    if (!isCounted || this.#requiredCells < this.#required.size) this.#checkRequired(row);
  }

  /** Call this if the current row has failed, and others follow. */
  abandonRow(): void {
    this.#parents.length = 0;
  }

  /** Ends the current batch. `others`: columns of its rows that did not go through the builder. */
  takeBatch(
    others: readonly (readonly [string, LazyColumn | undefined])[],
  ): ColumnBatch<LazyColumn> {
    const { rows } = this;
    const built = Array.from(this.columns, ([name, column]) => [name, column?.take(rows)] as const);
    const tags = Array.from(
      this.#lists,
      ([name, { column }]) => [nameTagColumn(name), column.take(rows)] as const,
    );
    const filled = [...built, ...tags, ...others].filter(([, column]) => column !== undefined);
    this.firstRow += rows;
    this.rows = 0;
    Object.assign(this.#usage, { columns: 0, characters: 0 });
    return {
      rows,
      names: filled.map(([name]) => name),
      columns: filled.map(([, column]) => column!),
    };
  }

  /** The names of the table's columns. Where a nested object was null in all rows, its columns count as missing. */
  listNames(): string[] {
    const isNull = (parent: string) => this.columns.get(parent) !== undefined;
    const empty = this.#selection.needed?.filter((name) => listParentNames(name).some(isNull));
    const isOwn = (name: string) =>
      !this.#aliases.has(name) || this.#selection.needed!.includes(name);
    const names = Array.from(this.columns.keys().filter(isOwn), (name) => {
      const list = toVectorName(name);
      return this.#lists.get(list)?.detector.hasTags ? list : name;
    });
    const { optional = [] } = this.#selection;
    const present = new Set(optional.length > 0 ? names.map(foldName) : []);
    const absent = optional.filter((name) => !present.has(foldName(name)));
    const isMistake = this.#selection.needsSome === true && absent.length === optional.length;
    return [...new Set([...names, ...(empty ?? []), ...(isMistake ? [] : absent)])];
  }

  /** Those of the columns `names` that some rows lack. A row with null for a nested object has all its columns. */
  listAbsent(names: readonly string[]): string[] {
    const cells = new Map<string, number>();
    const nulls = new Map<string, number>();
    for (const field of this.#fields) {
      incrementCount(cells, field.name, field.cells);
      incrementCount(nulls, field.name, field.nulls);
    }
    // A list of tags was counted as a vector.
    const count = (name: string) =>
      sumBy([name, `${name}.0`], (key) => cells.get(key) ?? 0) +
      sumBy(listParentNames(name), (parent) => nulls.get(parent) ?? 0);
    return names.filter((name) => count(name) < this.firstRow + this.rows);
  }
}
