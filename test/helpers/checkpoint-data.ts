// The training data of stored checkpoints. A checkpoint has the hash of its data, so these bytes must never change.
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from './command.ts';

type Draw = (below: number) => number;

/** One-hot fields in libsvm format, with a label below `classes`. */
const createSparseRow =
  (fields: number, size: number, classes: number) => (draw: Draw, row: number) => {
    // The first rows have every column between them.
    const values = Array.from({ length: fields }, () => (row < size ? row : draw(size)));
    const label = (values[0]! + Number(draw(5) === 0)) % classes;
    return `${label} ${values.map((value, field) => `${field * size + value + 1}:1`).join(' ')}`;
  };

const createSalesRow = (toLabel: (sales: number) => string) => (draw: Draw, row: number) => {
  const [store, price] = [row % 300, draw(100)];
  const cells = `s${store},${price},${toLabel(10 * (store % 7) + price + draw(20))}`;
  return row === 0 ? `store,price,y\n${cells}` : cells;
};

const createDenseRow = (draw: Draw) => Array.from({ length: 40 }, (_, j) => draw(50 + j)).join();

const generated = {
  'tall.csv': [10_000, createDenseRow],
  'two.svm': [800, createSparseRow(12, 50, 2)],
  'three.svm': [800, createSparseRow(12, 50, 3)],
  'wide.svm': [600, createSparseRow(40, 410, 2)],
  'sales.csv': [1800, createSalesRow(String)],
  'tiers.csv': [1800, createSalesRow((sales) => `tier${Math.floor(sales / 60)}`)],
} as const;

export function writeCheckpointData(folder: string): void {
  for (const name of ['classes.csv', 'numbers.csv', 'wide.csv', 'ratings.csv', 'texts.tsv']) {
    copyFileSync(join(packageFolder, 'test/testdata/states', name), join(folder, name));
  }
  for (const [name, [length, createRow]] of Object.entries(generated)) {
    let state = 1;
    const draw: Draw = (below) => (state = (state * 48271) % 2147483647) % below;
    const lines = Array.from({ length }, (_, row) => `${createRow(draw, row)}\n`);
    writeFileSync(join(folder, name), lines.join(''));
  }
}
