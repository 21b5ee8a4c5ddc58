// Rewrites tables of other layouts with a line for each sample, or for each rating (ratings.ts):
//
//     lists     6,51 38 38 …,Training           a column for each number of a cell
//     held      North,Bread,Q1,10 · ,,Q2,11     blanks below a value are that value
//     turned    gene,S0,S1 · GENE0,4.3,1.2      columns become rows
//     quoted    "age,city" · "34,Rome"          the cells within each cell
//     beside    X.csv and y.csv                 the labels as the last column
import { SystemError } from '../../../base/errors.ts';
import { splitCells } from '../../probe/cells.ts';
import { numbersIn } from '../../probe/layout.ts';
import { withOutput } from '../output.ts';
import type {
  Beside,
  Held,
  Lists,
  Note,
  Opened,
  OpenTask,
  Quoted,
  RatingsLayout,
  SamplesLayout,
  Turned,
} from '../task.ts';
import type { Cell } from './cells.ts';
import { unpack, unpivot } from './ratings.ts';
import { upTo } from '../../lists.ts';
import { takeLines } from '../rewrite.ts';

/** Most characters of a table whose rows and columns are exchanged: all of it lies in memory. */
const TURNED_MAX = 2 ** 28;

type Write = (cells: readonly Cell[]) => void;
type Layout = SamplesLayout | RatingsLayout;

/** Takes the cells of each line, and writes rows. */
export type Layer = {
  readonly was: string;
  /** Names of the columns; empty if the table has none, or if they are the first row that the layer writes. */
  readonly names: readonly string[];
  readonly notes: readonly string[];
  /** Another reading is plausible. */
  readonly doubt?: boolean;
  /** `line`: number of the line, from 1. */
  take(cells: readonly string[], write: Write, line: number): void;
  /** Returns notes on cells that are left out. */
  end?(write: Write): readonly string[] | undefined;
};

function spread({ column, count, parts, columns, names }: Lists): Layer {
  const others = upTo(columns).filter((i) => i !== column && i !== parts);
  const name = names[column] ?? String(column);
  const numbered = Array.from({ length: count }, (_, i) => `${name}.${i}`);
  const left = `"${names[parts] ?? parts}" says the part of the data set and is left out`;
  return {
    was: 'a table of lists',
    names: [...numbered, ...others.map((i) => names[i] ?? String(i))],
    notes: [
      `the ${count} numbers in each cell of "${name}" are a column each`,
      ...(parts < 0 ? [] : [left]),
    ],
    take(cells, write) {
      const own = numbersIn(cells[column] ?? '');
      const values = numbered.map((_, i) => (own.length === count ? own[i] : ''));
      write([...values, ...others.map((i) => cells[i])]);
    },
  };
}

function hold({ held, names }: Held): Layer {
  const columns = Array.from({ length: held }, (_, at) => names[at] || `column ${at}`).join(', ');
  let above: readonly string[] = [];
  return {
    was: 'a pivot table',
    names,
    notes: [`${columns}: blanks below a value are read as that value, as in a pivot table`],
    doubt: true,
    take(cells, write) {
      // Where an outer value begins, the inner ones begin anew.
      const first = cells.findIndex((cell) => cell !== '');
      const row = cells.map((cell, at) => (at < Math.min(first, held) ? (above[at] ?? '') : cell));
      if (first >= 0) above = row;
      write(row);
    },
  };
}

const unquote = ({ between }: Quoted): Layer => ({
  was: 'a table in quotes',
  names: [],
  notes: ['each of its lines is in quotes, and is read as several cells'],
  take: ([line = ''], write) => write(splitCells(line, between)),
});

function turn({ classes: at }: Turned, path: string): Layer {
  const lines: (readonly string[])[] = [];
  let characters = 0;
  return {
    was: 'a table on its side',
    names: [],
    notes: ['its columns are the samples: it is read with rows and columns exchanged'],
    doubt: true,
    take(cells) {
      lines.push(cells);
      characters += cells.reduce((sum, cell) => sum + cell.length + 1, 0);
      if (characters <= TURNED_MAX) return;
      const rule = `${path}: its columns are the samples, and it is too large to be turned here`;
      throw new SystemError('ERR_LIMIT', `${rule}; write a row for each sample`);
    },
    end(write) {
      // The last column is the one to predict.
      const columns = at === 0 ? lines : [...lines.toSpliced(at, 1), lines[at] ?? []];
      for (const column of (lines[0] ?? []).keys()) write(columns.map((line) => line[column]));
    },
  };
}

/** The cells of a column, from a line on; lines at the end may be blank. */
async function cellsOf(task: OpenTask, { labels }: Beside): Promise<readonly string[]> {
  const { delimiter, column, firstLine } = labels;
  const by = String.fromCharCode(delimiter);
  const texts: string[] = [];
  await takeLines({ ...task, ...labels }, by, (line) => {
    texts.push(splitCells(line, by)[column] ?? '');
  });
  return texts.slice(firstLine - 1, texts.findLastIndex((text) => text !== '') + 1);
}

function join({ names, labels }: Beside, path: string, texts: readonly string[]): Layer {
  let row = 0;
  return {
    was: 'two tables',
    names: names.length === 0 ? [] : [...names, labels.name],
    notes: [`${labels.path} has the labels of its rows`],
    take: (cells, write) => write([...cells, texts[row++]]),
    end() {
      if (row === texts.length) return;
      const rule = `${labels.path} must have a label for each row of ${path}`;
      throw new SystemError('ERR_DATA', `${rule}; found ${texts.length} labels and ${row} rows`);
    },
  };
}

async function layerFor(task: OpenTask, layout: Layout): Promise<Layer> {
  switch (layout.layout) {
    case 'lists':
      return spread(layout);
    case 'held':
      return hold(layout);
    case 'turned':
      return turn(layout, task.path);
    case 'quoted':
      return unquote(layout);
    case 'beside':
      return join(layout, task.path, await cellsOf(task, layout));
    case 'pivot':
      return unpivot(layout, task.path);
    case 'baskets':
      return unpack(layout);
  }
}

export async function layTable(task: OpenTask, layout: Layout): Promise<Opened> {
  const { path, delimiter = 44 } = task;
  const by = String.fromCharCode(delimiter);
  const { was, names, notes, doubt = false, take, end } = await layerFor(task, layout);
  const told = notes.map((text): Note => ({ text: `${path}: ${text}`, doubt }));
  let number = 0;
  await withOutput(task, async (output) => {
    const write: Write = (cells) => output.row(cells);
    if (names.length > 0) write(names);
    const encoding = await takeLines(task, by, (line) => {
      number += 1;
      if (number < layout.firstLine || line.trim() === '') return;
      take(splitCells(line, by), write, number);
    });
    const left = end?.(write) ?? [];
    told.push(...encoding, ...left.map((text) => ({ text, doubt: true })));
  });
  const hasNames = names.length > 0 || layout.layout === 'turned' || layout.layout === 'quoted';
  return { content: 'table', names: hasNames, was, notes: told };
}
