// The output of commands at 60, 80 and 120 columns: test/testdata/terminal.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toFault } from '../../../src/base/errors.ts';
import { formatHelp, formatModelList } from '../../../src/apps/cli/arguments/help.ts';
import { commandNames } from '../../../src/apps/cli/arguments/commands.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { formatInspection } from '../../../src/apps/cli/inspection.ts';
import { formatFailure } from '../../../src/apps/cli/render.ts';
import { widthMax } from '../../../src/apps/cli/results/text-layout.ts';
import type { Inspection } from '../../../src/data/inspect.ts';
import { trainable } from '../../helpers/registry.ts';
import { assertGolden } from '../../helpers/golden.ts';

const table: Inspection = {
  path: 'customers.csv',
  format: 'csv',
  encodings: [],
  rows: 4000,
  delimiter: ',',
  hasHeader: true,
  metadata: [],
  warnings: [
    'column "signed_up": dates are read as day, month, year; override with --no-day-first',
  ],
  columns: [
    {
      name: 'customer_id',
      index: 0,
      missing: 0,
      kind: 'texts',
      role: 'out',
      use: 'dropped: ID-like (m17); keep it with --numeric or --categorical',
    },
    {
      name: 'signed_up',
      index: 1,
      missing: 0,
      kind: 'dates',
      role: 'feature',
      dates: { first: '2021-01-01', last: '2024-10-30' },
      use: 'days since 1970',
    },
    {
      name: 'city',
      index: 2,
      missing: 0,
      kind: 'categories',
      role: 'feature',
      distinct: 6,
      mostFrequent: ['Paris', 'Madrid', 'Rome', 'Berlin'].map((value) => ({ value, count: 700 })),
      use: 'one-hot, 6 features',
    },
    {
      name: 'monthly_spend_in_euros',
      index: 3,
      missing: 232,
      kind: 'numbers',
      role: 'feature',
      range: { min: 0, max: 223, mean: 49.812 },
      use: 'numeric, missing values imputed with the mean',
    },
    {
      name: 'churned',
      index: 4,
      missing: 0,
      kind: 'truth values',
      role: 'label',
      distinct: 2,
      mostFrequent: [
        { value: 'no', count: 2750 },
        { value: 'yes', count: 1250 },
      ],
      use: 'the target; override with --label',
    },
  ],
};

/** The output of `perpetuum LINE` in a terminal of `columns` columns, or the reason why it refuses the line. */
function renderOutput(line: string, columns: number): string {
  if (line === 'models') return formatModelList(trainable, columns);
  try {
    const request = parseCommandLine(line.split(' '), trainable);
    if (request.kind === 'help') return formatHelp(request.topic, columns);
  } catch (error) {
    const width = Math.min(columns, widthMax);
    return formatFailure(toFault(error), { verbose: false, color: false, width });
  }
  const look = { width: Math.min(columns, widthMax), details: line.endsWith('--details') };
  return formatInspection(table, look);
}

const shown = [
  '--help',
  'models',
  'inspect customers.csv',
  'inspect customers.csv --details',
  'train logistic --help',
  'train mf --help',
  'inspect --help',
  'train logistc customers.csv',
  'train logistic customers.csv --class-wieght balanced',
  'train logistic customers.csv --consistency sometimes',
];

for (const columns of [60, 80, 120]) {
  test(`terminal: output matches the golden file at ${columns} columns`, () => {
    const texts = shown.map((line) => `$ perpetuum ${line}\n${renderOutput(line, columns)}`);
    assertGolden(`terminal/${columns}.txt`, texts.join('\n'));
  });
}

const subjects = ['', ...commandNames, ...trainable.map(({ name }) => `train ${name}`)];
const lines = subjects.flatMap((subject) => {
  return ['--help', '--help all'].map((asked) => `${subject} ${asked}`.trim());
});

test('terminal: no line overflows at widths of 60 columns or more', () => {
  for (const line of [...shown, ...lines]) {
    for (let columns = 60; columns <= 104; columns += 4) {
      const wide = renderOutput(line, columns)
        .split('\n')
        .filter((row) => [...row.replace(/\p{M}/gu, '')].length > columns);
      assert.equal(wide, [], `${line} at ${columns}`);
    }
  }
});

test('terminal: help has the same words at any width', () => {
  for (const line of ['models', ...lines]) {
    const words = (columns: number) => renderOutput(line, columns).replaceAll(/( \\)?\s+/g, ' ');
    for (const columns of [60, 73, 100]) assert.is(words(columns), words(80), line);
  }
});

test('terminal: every option is reachable from the help', () => {
  for (const name of commandNames) assert.match(renderOutput('--help', 80), name);
  for (const { name, purpose, everyday = [], options } of trainable) {
    assert.ok(purpose, `${name}: what is it for?`);
    assert.match(renderOutput('models', 80), `  ${name} `);
    const known = ['max-iter', ...options.map((option) => option.name)];
    assert.equal(
      everyday.filter((option) => !known.includes(option)),
      [],
      name,
    );
    const all = renderOutput(`train ${name} --help all`, 80);
    for (const option of options) assert.match(all, `--${option.name}`);
  }
});

test('terminal: research options appear only in --help all', () => {
  for (const { name } of trainable) {
    const text = renderOutput(`train ${name} --help`, 80);
    assert.not.match(text, /independent:|--consistency|--schedule|clocks|chosen from the data/);
  }
});

test.run();
