// Splitters, generated data and tables. Usual data has 10,000 rows, and a usual leave-one-out split 200.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DataTable } from '../../src/index.ts';
import { createList, createTable, scale, uniform, withInputs } from './call.ts';

const rows = 100_000;

const onTable = withInputs('100,000 × 20', () => ({
  ...createTable(rows, 20),
  groups: createList(rows, () => Math.floor(1000 * uniform())),
}));
const onFewRows = withInputs('2,000 rows', () => createTable(2000, 2));
const onNothing = withInputs('100,000 rows', () => ({}));

const splitCalls = [
  ...(
    [
      'KFold',
      'StratifiedKFold',
      'TimeSeriesSplit',
      'ShuffleSplit',
      'StratifiedShuffleSplit',
      'RepeatedKFold',
      'RepeatedStratifiedKFold',
    ] as const
  ).map((name) =>
    onTable(
      `${name}.split`,
      (P, { X, y }) =>
        () =>
          new P[name]().split(X, y),
      `list(model_selection.${name}().split(X, y))`,
    ),
  ),
  ...(['GroupKFold', 'StratifiedGroupKFold'] as const).map((name) =>
    onTable(
      [`${name}.split`, '1,000 groups'],
      (P, { X, y, groups }) =>
        () =>
          new P[name]().split(X, y, groups),
      `list(model_selection.${name}().split(X, y, groups))`,
    ),
  ),
  onFewRows(
    'LeaveOneOut.split',
    (P, { X }) =>
      () =>
        new P.LeaveOneOut().split(X),
    'list(model_selection.LeaveOneOut().split(X))',
  ),
  onTable(
    'trainTestSplit',
    (P, { X }) =>
      () =>
        P.trainTestSplit(X),
    'model_selection.train_test_split(X)',
  ),
  onTable(
    ['trainTestSplit', 'stratified'],
    (P, { X, y }) =>
      () =>
        P.trainTestSplit(X, y),
    'model_selection.train_test_split(X, y, stratify=y)',
  ),
];

const generatorCalls = (
  ['makeClassification', 'makeRegression', 'makeBlobs', 'makeMoons', 'makeCircles'] as const
).map((name) =>
  onNothing(
    name,
    (P) => () => P[name]({ nSamples: scale(rows) }),
    `datasets.make_${name.slice('make'.length).toLowerCase()}(${rows})`,
  ),
);

/** pandas is the peer. A method that returns objects is compared with one that does. */
const onDataTable = <Method extends string>(
  method: Method,
  call: (table: DataTable) => unknown,
  statement: string,
) =>
  onTable(
    `DataTable.${method}`,
    async (P, { X }, folder) => {
      const path = join(folder, 'table.csv');
      const lines = [X[0]!.map((_, j) => `x${j}`), ...X.map((row) => row.map((x) => x.toFixed(4)))];
      writeFileSync(path, lines.join('\n'));
      const table = await P.readTable(path);
      return () => call(table);
    },
    { setup: "table = pd.DataFrame(X).add_prefix('x')", statement },
  );

const tableCalls = [
  onDataTable('column', (table) => table.column('x3'), "table['x3'].tolist()"),
  onDataTable('row', (table) => table.row(100), 'table.iloc[100].to_dict()'),
  onDataTable('toArray', (table) => table.toArray(), "table.to_dict('records')"),
  onDataTable(
    'map',
    (table) => table.map(({ x3 }) => x3),
    '[row.x3 for row in table.itertuples()]',
  ),
  onDataTable(
    'filter',
    (table) => table.filter(({ x3 }) => Number(x3) > 0),
    'table[[row.x3 > 0 for row in table.itertuples()]]',
  ),
  onDataTable('slice', (table) => table.slice(100), 'table.iloc[100:]'),
  onDataTable('head', (table) => table.head(), 'table.head()'),
  onDataTable('tail', (table) => table.tail(), 'table.tail()'),
  onDataTable('select', (table) => table.select('x3', 'x4'), "table[['x3', 'x4']]"),
  onDataTable('drop', (table) => table.drop('x3'), "table.drop(columns='x3')"),
];

export const dataCalls = [...splitCalls, ...generatorCalls, ...tableCalls];
