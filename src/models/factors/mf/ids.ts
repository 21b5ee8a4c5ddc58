// Maps user and item ids to a model's rows. Small integers are used directly as row indices. Other ids are numbered
// in order of appearance.
import { decodeUtf8 } from '../../../base/utf8.ts';
import { isUint8Array } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import type { NamedTensor } from '../../store/tensors.ts';
import type { IdFacts, SharedFacts } from '../../core/model/facts.ts';

/** Id of a user or an item. 7 and '7' are the same. */
export type Id = number | string;

export type IdMap = {
  /** Number of rows of the model. */
  readonly size: number;
  /** All ids in the order of their rows; absent if they are the integers from `base` on. */
  readonly texts?: readonly string[];
  readonly base: number;
  /** True if long integer ids are rounded to float64, as Parquet decimals were before version 1.0. */
  readonly isRounded?: boolean;
  /** Row of an id; −1 if the id does not occur in the training data. */
  rowOf(id: Id | bigint): number;
  idOf(row: number): Id | bigint;
  /** Builds the table of `rowOf` for the rows before `last`. Otherwise its first call builds all of it. */
  index?(this: void, last: number): void;
};

export const isId = (id: unknown): id is Id | bigint =>
  typeof id === 'string'
    ? id !== ''
    : typeof id === 'bigint' || (Number.isSafeInteger(id) && Number(id) >= 0);

/** @throws ERR_CONFIG if a value is neither an integer nor a text */
export function checkId(id: unknown, what: string): asserts id is Id | bigint {
  if (isId(id)) return;
  throw configError(`${what} must be a string or an integer >= 0`, id === '' ? '""' : id);
}

/** Integer ids. Every id in [base, base + size) has a row, whether or not it occurs in the data. */
export function createIntegerIdMap(size: number, base = 0): IdMap {
  return {
    size,
    base,
    rowOf(id) {
      const isInteger = typeof id !== 'string' || /^(0|[1-9]\d*)$/.test(id);
      const row = isInteger ? Number(id) - base : -1;
      return row >= 0 && row < size ? row : -1;
    },
    idOf: (row) => row + base,
  };
}

const isLongInteger = (text: string) => /^-?[1-9](\d{15,}|[.\d]*e\+\d+)$/.test(text);

/** The text of an id in a map that `isRounded`. */
export const roundId = (text: string): string =>
  isLongInteger(text) ? String(Number(text)) : text;

/** Other sources of old models kept all digits, so the ids themselves have to tell. */
function areRounded(texts: readonly string[]): boolean {
  const long = texts.filter((text) => isLongInteger(text) && !Number.isSafeInteger(Number(text)));
  return long.length > 0 && long.every((text) => roundId(text) === text);
}

/** Ids in order of appearance. */
export function createListedIdMap(ids: readonly (Id | bigint)[], isRounded = false): IdMap {
  const texts = ids.map(String);
  const rows = new Map<string, number>();
  let indexed = 0;
  const index = (last: number) => {
    for (; indexed < last; indexed++) rows.set(texts[indexed]!, indexed);
  };
  const rowOf = (id: Id | bigint) => {
    index(texts.length);
    return rows.get(isRounded ? roundId(String(id)) : String(id)) ?? -1;
  };
  return {
    size: ids.length,
    base: 0,
    texts,
    isRounded,
    index,
    rowOf,
    idOf: (row) => ids[row] ?? row,
  };
}

export type IdMaps = { readonly users: IdMap; readonly items: IdMap };

type SavedIds = {
  readonly facts: SharedFacts;
  readonly tensors: readonly Pick<NamedTensor, 'name' | 'values'>[];
};

/** The users and items of a saved model. */
export function readIdMaps({ facts, tensors }: SavedIds): IdMaps {
  const { users, items, userBase, itemBase } = facts as IdFacts;
  const readIdMap = (name: string, size: number, base: number): IdMap => {
    const bytes = tensors.find((tensor) => tensor.name === name)?.values;
    if (!isUint8Array(bytes)) return createIntegerIdMap(size, base);
    const texts = decodeUtf8(bytes).split('\n').slice(0, size);
    return createListedIdMap(texts, facts.legacyTypes === true && areRounded(texts));
  };
  return {
    users: readIdMap('userIds', users, userBase),
    items: readIdMap('itemIds', items, itemBase),
  };
}
