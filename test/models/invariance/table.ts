// The table of invariances: variants (variants.ts) × properties (the test files of this folder).
//
//   npm test -- --only invariance                              half of all model × property pairs, and a seeded sample
//   npm test -- --only invariance --all                        all pairs, a larger sample, and random cells within a time budget
//   INVARIANCE='^svr .*: weight' npm test -- --only invariance   every cell whose name matches; '.' runs them all
//
// A cell is named `MODEL TASK LAYOUT OPTIONS: PROPERTY`. exemptions.ts lists the cells that cannot hold.
import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { all, longTest } from '../../helpers/long.ts';
import { exemptions, isListed, refusals } from './exemptions.ts';
import { variants, type Variant } from './variants.ts';

export type Property = {
  readonly name: string;
  /** False if the variant lacks what the property is about, such as weights or a label. Default: true. */
  applies?(variant: Variant): boolean;
  check(variant: Variant): Promise<void>;
};

export type Cell = { readonly name: string; readonly variant: Variant; check(): Promise<void> };

export const selection = process.env['INVARIANCE'];

/** Share of the other cells that always run. */
const sampleShare = all ? 0.02 : 0.01;

/** Cells that have found a fault which no other test shows. They always run. */
const pinnedCells = [
  'boosting regression table --interval 80: replayed settings stay on a larger batch',
  'boosting regression table --loss poisson: labels × 1e-7',
  'dnn multiclass sparse: warm start with fewer classes',
  'dnn multiclass table --validation-fraction 0.2 --eval-metric accuracy: hosts 1, threads 1, sorted',
  'elastic-net regression sparse: warm start with another order',
  'fm multiclass table --no-standardize: warm start keeps what the batch lacks',
  'lasso regression mixed: weight 2 equals the row twice',
  'mf regression ratings --solver als --no-continuation: hosts 1, threads 1, disk, warmStart',
  'nmf unsupervised mixed: weight 2 equals the row twice',
  'nmf unsupervised table --beta-loss kullback-leibler: warm start with fewer categories',
  'nmf unsupervised table --beta-loss kullback-leibler: warm start with more categories',
  'svm multiclass mixed: warm start with fewer classes',
  'svm multiclass table: replayed default settings give the same model',
];

/** A number in [0, 1) that depends on the name alone, so that a new cell does not change the sample of the others. */
export const hashName = (name: string) =>
  createHash('sha1').update(name).digest().readUInt32BE() / 2 ** 32;

const isExempt = ({ name }: Cell) => isListed(exemptions, name);

async function assertRefused(cell: Cell): Promise<void> {
  const code = await cell.check().then(
    () => 'no error',
    (error: { code?: string }) => error.code,
  );
  assert.is(code, 'ERR_CONFIG', 'the cell is listed in refusals');
}

const runCell = (cell: Cell) =>
  isListed(refusals, cell.name) ? assertRefused(cell) : cell.check();

/** The first cell of each model that is not exempt. */
const listFirstCells = (cells: readonly Cell[]) =>
  cells
    .filter((cell) => !isExempt(cell))
    .filter(
      (cell, _, held) => held.find((one) => one.variant.model === cell.variant.model) === cell,
    );

/** Registers cells as tests. The `required` ones always run. `seconds` is the budget for unsampled cells. */
export function registerCells(
  title: string,
  cells: readonly Cell[],
  seconds: number,
  required: readonly Cell[] = listFirstCells(cells),
): void {
  const held = cells.filter((cell) => !isExempt(cell));
  const others: Cell[] = [];
  for (const cell of held) {
    const { name } = cell;
    const isSampled =
      required.includes(cell) || pinnedCells.includes(name) || hashName(name) < sampleShare;
    if (selection === undefined ? isSampled : new RegExp(selection).test(name))
      test(name, () => runCell(cell));
    else others.push(cell);
  }
  if (selection !== undefined || others.length === 0) return;
  longTest(`${title}: holds in random further cells`, async () => {
    others.sort((a, b) => hashName(a.name) - hashName(b.name));
    await fuzzAsync({ seeds: 0, seconds }, (seed) => {
      const cell = others[seed % others.length]!;
      return runCell(cell).catch((cause: unknown) => {
        throw new Error(`${cell.name}: ${String(cause)}`, { cause });
      });
    });
  });
}

/** Every second cell of each model, starting in turn with its first or second. No model and no property is left out. */
function selectAlternately(byProperty: readonly (readonly Cell[])[]): readonly Cell[] {
  const cells = byProperty.flat();
  const models = [...new Set(cells.map(({ variant }) => variant.model))];
  const selected = models.flatMap((model, turn) => {
    const own = cells.filter(({ variant }) => variant.model === model);
    return own.filter((_, i) => own.length === 1 || (i + turn) % 2 === 0);
  });
  const missed = byProperty.filter((own) => !own.some((cell) => selected.includes(cell)));
  return [...selected, ...missed.flat()];
}

export function registerProperties(properties: readonly Property[], seconds = 6): void {
  const byProperty = properties.map((property) =>
    variants
      .filter((variant) => property.applies?.(variant) ?? true)
      .map((variant) => ({
        name: `${variant.name}: ${property.name}`,
        variant,
        check: () => property.check(variant),
      })),
  );
  const firstCells = byProperty.map(listFirstCells);
  const required = all ? firstCells.flat() : selectAlternately(firstCells);
  for (const [i, { name }] of properties.entries()) {
    const cells = byProperty[i]!;
    registerCells(name, cells, seconds, required);
    test(`${name}: applies to some model`, () => assert.ok(cells.length > 0));
  }
}
