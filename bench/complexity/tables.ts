// Tables that grow along one axis. Each has the classes `label`, or the numbers `amount`, as its last column.
import { createPrng } from '../../src/base/prng.ts';
import { upTo } from '../../src/base/lists.ts';

export type Row = Record<string, unknown>;
export type Target = 'label' | 'amount' | undefined;

type Axis = {
  readonly size: number;
  countRows(size: number): number;
  createRow(row: number, size: number, uniform: () => number): Row;
  readonly table?: object;
};

const createNumbers = (count: number, uniform: () => number) =>
  Object.fromEntries(upTo(count).map((j) => [`x${j}`, uniform()]));

/** Letters only, so that it is one word. */
export const spellWord = (index: number): string =>
  `w${String(index).replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`;

const createNote = (length: number, row: number, words: number) =>
  upTo(length)
    .map((i) => spellWord((length * row + i) % words))
    .join(' ');

export const axes = {
  rows: {
    size: 1000,
    countRows: (size) => size,
    createRow: (row, _, uniform) => ({ ...createNumbers(4, uniform), plan: `plan ${row % 3}` }),
  },
  duplicates: {
    size: 1000,
    countRows: (size) => size,
    createRow: (row) => ({ x0: (row % 5) / 5, x1: row % 2, x2: row % 3 }),
  },
  columns: {
    // Objects with more than 128 keys are hash tables, so both sizes must be above that.
    size: 140,
    countRows: () => 50,
    createRow: (_, size, uniform) => createNumbers(size, uniform),
  },
  categories: {
    size: 500,
    countRows: (size) => 2 * size,
    createRow: (row, size, uniform) => ({ x0: uniform(), shop: `shop ${row % size}` }),
    table: { categorical: ['shop'] },
  },
  words: {
    size: 1000,
    countRows: (size) => size / 2,
    createRow: (row, size, uniform) => ({ x0: uniform(), note: createNote(10, row, size) }),
    table: { text: ['note'] },
  },
  // Words without more rows.
  vocabulary: {
    size: 500,
    countRows: () => 1000,
    createRow: (row, size, uniform) => ({ x0: uniform(), note: createNote(40, row, size) }),
    table: { text: ['note'] },
  },
  classes: {
    size: 20,
    countRows: () => 1000,
    createRow: (row, size, uniform) => ({
      ...createNumbers(3, uniform),
      label: `class ${row % size}`,
    }),
  },
} as const satisfies Record<string, Axis>;

export type AxisName = keyof typeof axes;

export function createRows(name: AxisName, size: number, target: Target): Row[] {
  const [axis, prng]: [Axis, ReturnType<typeof createPrng>] = [axes[name], createPrng(1)];
  return upTo(axis.countRows(size)).map((i) => {
    const row = axis.createRow(i, size, () => prng.uniform());
    const amount = (row.x0 as number) + prng.uniform();
    if (target) row[target] ??= target === 'amount' ? amount : amount > 1 ? 'yes' : 'no';
    return row;
  });
}

export const findTableOptions = (name: AxisName) => {
  const { table }: Axis = axes[name];
  return table && { table };
};
