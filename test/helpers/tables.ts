// Tables as people have them, made of a seed: columns of any kind in any order, some of one name or none, missing cells, a
// label anywhere that depends on the columns. A new kind of column is one more line in `columnKinds`.
import { createPrng, type Prng } from '../../src/base/prng.ts';

/** A cell's text in the file, and its contribution to the label. */
type Cell = { readonly text: string; readonly value: number };

const two = (value: number) => String(value).padStart(2, '0');

const columnKinds: Readonly<Record<string, (prng: Prng) => Cell>> = {
  number(prng) {
    const value = prng.below(2000) / 100 - 10;
    return { text: value.toFixed(2), value };
  },
  whole(prng) {
    const value = prng.below(12);
    return { text: String(value), value };
  },
  category(prng) {
    const value = prng.below(3);
    return { text: ['Oslo', 'Rome', 'New York'][value] ?? '', value: 4 * value };
  },
  truth(prng) {
    const value = prng.below(2);
    return { text: value === 1 ? 'yes' : 'no', value: 5 * value };
  },
  date(prng) {
    const [month, day] = [1 + prng.below(12), 1 + prng.below(28)];
    return { text: `2023-${two(month)}-${two(day)}`, value: month };
  },
  time(prng) {
    const [hour, minute] = [prng.below(24), prng.below(60)];
    return { text: `${two(hour)}:${two(minute)}`, value: hour / 2 };
  },
  unit(prng) {
    const value = 1 + prng.below(90) / 10;
    return { text: `${value.toFixed(1)} kg`, value };
  },
};

type GeneratedTable = {
  /** Its origin, for messages. */
  readonly what: string;
  readonly extension: 'csv' | 'jsonl';
  readonly text: string;
  /** Value for `--label`. */
  readonly label: string;
  /** The same as objects; undefined where columns have no name. */
  readonly rows: readonly Readonly<Record<string, string | null>>[] | undefined;
};

const ROWS = 40;
/** Few, so that columns share them. */
const HEADINGS = ['size', 'score', 'score', 'Age in years', 'x', ''];

type Column = { readonly heading: string; readonly kind: string; readonly cells: readonly Cell[] };

function drawColumn(prng: Prng, heading: string): Column {
  const kinds = Object.keys(columnKinds);
  const kind = kinds[prng.below(kinds.length)] ?? 'number';
  const hasGaps = prng.below(3) === 0;
  const cells = Array.from({ length: ROWS }, (): Cell => {
    const cell = columnKinds[kind]?.(prng) ?? { text: '', value: 0 };
    return hasGaps && prng.below(5) === 0 ? { text: '', value: 0 } : cell;
  });
  return { heading, kind, cells };
}

function createLabelColumn(prng: Prng, heading: string, columns: readonly Column[]): Column {
  const cells = Array.from({ length: ROWS }, (_, row) => {
    const sum = columns.reduce((all, { cells }, i) => all + (i + 1) * (cells[row]?.value ?? 0), 0);
    return { text: (sum + prng.below(100) / 100 + 0.005).toFixed(3), value: 0 };
  });
  return { heading, kind: 'label', cells };
}

/** Keys in any order, and none for a gap, as databases and programs write them. */
function jsonLines(prng: Prng, columns: readonly Column[]): string {
  const lines = Array.from({ length: ROWS }, (_, row) => {
    const entries = columns.flatMap(({ heading, cells }) => {
      const { text = '' } = cells[row] ?? {};
      if (text === '') return [];
      return [[heading, /^-?[\d.]+$/.test(text) ? Number(text) : text] as const];
    });
    const turn = prng.below(entries.length);
    return JSON.stringify(Object.fromEntries([...entries.slice(turn), ...entries.slice(0, turn)]));
  });
  return `${lines.join('\n')}\n`;
}

export function makeTable(seed: number): GeneratedTable {
  const prng = createPrng(seed);
  const extension = prng.below(4) === 0 ? 'jsonl' : 'csv';
  const features = Array.from({ length: 2 + prng.below(5) }, (_, i) => {
    const heading = HEADINGS[prng.below(HEADINGS.length)] ?? '';
    // The first is a plain number, so that there is always something to learn from; keys of JSON are distinct.
    const column = drawColumn(prng, extension === 'csv' ? heading : `${heading}${i}`);
    return i > 0 ? column : { ...drawColumn(prng, 'first'), ...drawNumbers(prng) };
  });
  const name = extension === 'csv' && prng.below(3) === 0 ? 'score' : 'result';
  const at = prng.below(features.length + 1);
  const columns = [
    ...features.slice(0, at),
    createLabelColumn(prng, name, features),
    ...features.slice(at),
  ];
  const hasUnits = extension === 'csv' && prng.below(4) === 0;
  const line = (texts: readonly string[]) => `${texts.join(',')}\n`;
  const csv = [
    line(columns.map(({ heading }) => heading)),
    ...(hasUnits ? [line(columns.map(({ kind }) => (kind === 'date' ? '' : 'unit')))] : []),
    ...Array.from({ length: ROWS }, (_, row) =>
      line(columns.map(({ cells }) => cells[row]?.text ?? '')),
    ),
  ].join('');
  const headings = columns.map(({ heading }) => heading);
  const isDistinct = new Set(headings).size === headings.length && !headings.includes('');
  return {
    what: `seed ${seed}: ${extension}, ${columns.map(({ heading, kind }) => `"${heading}" ${kind}`).join(', ')}`,
    extension,
    text: extension === 'csv' ? csv : jsonLines(prng, columns),
    label: extension === 'csv' ? String(at) : name,
    rows: isDistinct
      ? Array.from({ length: ROWS }, (_, row) =>
          Object.fromEntries(
            columns.map(({ heading, cells }) => [heading, cells[row]?.text || null]),
          ),
        )
      : undefined,
  };
}

function drawNumbers(prng: Prng): Pick<Column, 'kind' | 'cells'> {
  const draw = columnKinds['number'];
  return {
    kind: 'number',
    cells: Array.from({ length: ROWS }, () => draw?.(prng) ?? { text: '', value: 0 }),
  };
}
