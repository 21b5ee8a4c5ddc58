// Tables whose lines have several ratings, as lines of one rating each:
//
//     pivot      user,Dune,Emma · ann,5,     a row for each user and a column for each item
//     baskets    17,"pot, seeds"             lines or cells with the items of a purchase
import { SystemError } from '../../../base/errors.ts';
import { choicesIn } from '../../cells/pieces.ts';
import { quoted, errorAt } from '../../parse/codes.ts';
import { isTotalName } from '../../probe/below.ts';
import { kindOf } from '../../probe/cells.ts';
import type { Baskets, Pivot } from '../task.ts';
import type { Layer } from './layouts.ts';

const was = 'a table of ratings';
/** Share of the ratings that may be left out because they are no numbers. */
const wrongMax = 0.01;

export function unpivot(
  { side, id: at, from, names, unknown, guessed }: Pivot,
  path: string,
): Layer {
  const blank = new Set(unknown.map(Number).filter((code) => !Number.isNaN(code)));
  const isUnknown = (cell: string) => unknown.includes(cell) || blank.has(Number(cell));
  // Pivot tables end with totals.
  const end = names.length - (isTotalName(names.at(-1) ?? '') ? 1 : 0);
  let [row, ratings, wrong] = [0, 0, 0];
  let first = '';
  const [rows, columns] = side === 'user' ? ['user', 'item'] : ['item', 'user'];
  const layout = `read as a table with a row for each ${rows} and a column for each ${columns}`;
  const code = `${unknown[0]} is taken for "not rated", --missing-values names another`;
  return {
    was,
    names: ['user', 'item', 'rating'],
    notes: [guessed ? `${layout}; ${code}` : layout],
    doubt: guessed,
    take(cells, write, line) {
      row += 1;
      const id = at < 0 ? String(row) : (cells[at] ?? '');
      if (isTotalName(id)) return;
      for (let column = from; column < end; column++) {
        const [cell = '', item = ''] = [cells[column], names[column]];
        const kind = kindOf(cell);
        if (kind === 'missing' || isUnknown(cell)) continue;
        if (kind === 'number' || kind === 'dressed') {
          ratings += 1;
          write(side === 'user' ? [id, item, cell] : [item, id, cell]);
          continue;
        }
        wrong += 1;
        const rule = `column ${item}: a rating must be a decimal number`;
        first ||= errorAt(path, line, 1, rule, quoted(cell)).message;
      }
    },
    end() {
      if (wrong > wrongMax * (ratings + wrong)) throw new SystemError('ERR_DATA', first);
      return wrong === 0 ? [] : [`${wrong} cells are left out, the first: ${first}`];
    },
  };
}

/** The quantity before or behind an item: 2x tea · 2 × tea · tea x2 · tea (2) */
const QUANTITY = /^(\d{1,2}) ?(?:x |[×*] ?)(?=\p{L})|(?: [x×*] ?| \()(\d{1,2})\)?$/iu;

/** A line for each item, or two lines for 2x tea. */
export function unpack({ id, from, to, between, firstLine }: Baskets): Layer {
  const what = between === undefined ? 'lines have the items' : 'cells have the items';
  const who = id < 0 ? ', each of somebody else' : '';
  return {
    was,
    names: ['user', 'item'],
    notes: [`its ${what} of a purchase${who}`],
    take(cells, write, line) {
      const user = id < 0 ? String(line - firstLine + 1) : (cells[id] ?? '');
      const found = cells.slice(from, to);
      const items =
        between === undefined ? found : found.flatMap((cell) => choicesIn(cell, between));
      for (const item of items) {
        const [, before, behind = before] = QUANTITY.exec(item) ?? [];
        const name = item.replace(QUANTITY, '');
        for (let n = name === '' ? 0 : Number(behind ?? 1); n > 0; n--) write([user, name]);
      }
    },
  };
}
