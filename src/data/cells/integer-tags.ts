// Tells lists of tag IDs, such as an int[] of PostgreSQL, from vectors. Tags are integers that recur across lists of
// varying length, but not within one. Readers keep such a list in one cell, `[3, 17]`, which table/tags.ts encodes.
import { maxBy } from '../../base/lists.ts';

/** Share of the lists that may repeat an item, and that must differ from the most common length. */
const EXCEPTIONS = 0.1;
/** Vectors are recognized early, which saves time: after this many lists with repeats, or of one length. */
const EARLY = { repeats: 20, sameLength: 10_000 } as const;
/** Whether items recur is judged from this many. */
const ITEMS_MAX = 1_000_000;

const isId = (item: unknown) =>
  typeof item === 'bigint' || typeof item === 'string'
    ? Number(item) >= 0
    : Number.isInteger(item) && (item as number) >= 0;

const isIntegerText = (item: unknown) =>
  typeof item === 'string' && /^(0|-?[1-9]\d{0,14})$/.test(item);

/** True for integers as strings, which is how `pg` returns an int8[]. */
export const areIntegerTexts = (list: ArrayLike<unknown>): boolean =>
  Array.prototype.every.call(list, (item) => item === null || isIntegerText(item));

/** True for [3, 17], {3,17} and []. */
export const isIdListText = (text: string): boolean =>
  /^[[{][\d, ]*[\]}]$/.test(text) && !/\d +\d/.test(text);

/** Observes the lists of one column. */
export class TagDetector {
  readonly #lengths = new Map<number, number>();
  readonly #distinct = new Set<unknown>();
  readonly #counts = { calls: 0, lists: 0, items: 0, repeats: 0 };
  #isVector = false;
  /** Whether it has seen integers as strings, and other strings. A column with both has tags. */
  hasIntegerTexts = false;
  #hasWords = false;

  /** Adds a list that occurs in `rows` rows. Returns false once the lists cannot be tags. */
  add(list: ArrayLike<unknown>, rows = 1): boolean {
    if (Array.isArray(list) && list.some((item) => typeof item === 'string')) {
      if (!areIntegerTexts(list)) return (this.#hasWords = true);
      this.hasIntegerTexts = true;
    }
    if (this.#isVector || list.length === 0) return !this.#isVector || this.hasIntegerTexts;
    const [items, counts] = [Array.from(list), this.#counts];
    counts.calls += 1;
    counts.lists += rows;
    if (new Set(items).size < items.length) counts.repeats += rows;
    this.#lengths.set(items.length, (this.#lengths.get(items.length) ?? 0) + rows);
    if (counts.items < ITEMS_MAX) {
      counts.items += rows * items.length;
      for (const item of items) this.#distinct.add(item);
    }
    this.#isVector =
      !items.every(isId) ||
      (counts.calls >= EARLY.repeats && 2 * counts.repeats > counts.lists) ||
      (counts.calls >= EARLY.sameLength && this.#lengths.size === 1);
    return !this.#isVector || this.hasIntegerTexts;
  }

  get hasTags(): boolean {
    if (this.hasIntegerTexts && this.#hasWords) return true;
    const { lists, items, repeats } = this.#counts;
    return (
      !this.#isVector &&
      lists > 0 &&
      repeats <= EXCEPTIONS * lists &&
      2 * this.#distinct.size <= items &&
      maxBy(this.#lengths.values()) <= (1 - EXCEPTIONS) * lists
    );
  }
}

/** True if an option names an item of a list, as in `scores.0`. Lists then keep a column for each position. */
export const hasItemColumn = (texts: readonly string[]): boolean =>
  texts.some((text) => /[\p{L}_]\d*\.\d+(?![\w./-])/u.test(text));

/** Of a table's columns, those that hold a list in one cell, if they have any. */
export function selectListCells(names: Iterable<string>): Set<string> {
  const cells = new Set(names);
  for (const name of cells) if (name.endsWith('.0')) cells.delete(name.slice(0, -2));
  return cells;
}

/** A stream is read only once, so its batches store possible tags twice: by position, and under this name. */
export const nameTagColumn = (name: string): string => `${name}\0tags`;
