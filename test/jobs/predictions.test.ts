// Prediction output formats: plain lines, CSV and JSON Lines.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  formatPredictions,
  type PredictionFormat,
  type RowNames,
} from '../../src/jobs/predict/predictions.ts';
import type { Predictions } from '../../src/models/core/predict/predictions.ts';

const classes = ['ham', 'spam, or "worse"'];
const labelled: Predictions = {
  kind: 'classes',
  classes,
  best: Int32Array.of(1, 0),
  probabilities: Float32Array.of(0.25, 0.75, 0.9, 0.1),
};
const floats: Predictions = { kind: 'numbers', values: Float32Array.of(3.5, -1e-7, 0.1) };
const doubles: Predictions = { kind: 'numbers', values: Float64Array.of(3.5, -1 / 3) };
const mixtures: Predictions = {
  kind: 'topics',
  documents: 2,
  topics: 2,
  of: (document) => [
    { topic: 0, share: document === 0 ? 0.125 : 0.75 },
    { topic: 1, share: document === 0 ? 0.875 : 0.25 },
  ],
};

const codes: Predictions = {
  kind: 'codes',
  name: 'part',
  columns: 2,
  values: Float32Array.of(0.1, 2, -3, 0),
};

const form = (
  as: PredictionFormat['as'],
  more: Partial<PredictionFormat> = {},
): PredictionFormat => ({
  as,
  probabilities: false,
  raw: false,
  ...more,
});

/** RFC 4180, as a reader of tables has it: quotes, doubled quotes, line breaks in cells. */
function parseCsv(text: string): string[][] {
  const rows: string[][] = [[]];
  const cell = /("(?:[^"]|"")*"|[^",\n]*)(,|\n|$)/gy;
  for (let found = cell.exec(text); found; found = cell.exec(text)) {
    const [, raw = '', end] = found;
    rows.at(-1).push(raw.startsWith('"') ? raw.slice(1, -1).replaceAll('""', '"') : raw);
    if (end === '\n') rows.push([]);
    if (cell.lastIndex >= text.length) break;
  }
  return rows.filter((row) => row.length > 0);
}

const csv = (predictions: Predictions, names?: RowNames, raw = false) =>
  parseCsv(
    [...formatPredictions(predictions, form('csv', { raw }), names)].map((l) => `${l}\n`).join(''),
  );

test('predictions: the last column of csv has the probability of the positive class', () => {
  const answers = { ...labelled, classes: ['ja', 'nein'] };
  const ended = csv({ ...answers, positiveIndex: 0 });
  assert.equal(ended[0], ['label', 'ja', 'nein', 'chance of ja']);
  assert.equal(ended[1], ['nein', '0.25', '0.75', '0.25']);
  for (const wanted of [1, -1]) assert.is(csv({ ...answers, positiveIndex: wanted })[0]?.length, 3);
  const plain = [...formatPredictions({ ...answers, positiveIndex: 0 }, form('lines'))];
  assert.equal(plain, ['nein', 'ja']);
});

const json = (predictions: Predictions, names?: RowNames) =>
  [...formatPredictions(predictions, form('jsonl'), names)].map(
    (line) => JSON.parse(line) as object,
  );

const ids: RowNames = { columns: ['customer'], readCells: (row) => [['00017', '=1+1'][row]!] };

test('lines: writes one prediction per line', () => {
  const lines = (of: Predictions) => [...formatPredictions(of, form('lines'))];
  assert.equal(lines(labelled), [classes[1], 'ham']);
  assert.equal(lines(floats), ['3.5', '-1e-7', '0.1']);
  assert.equal(lines(doubles), ['3.50000000', '-0.333333333']);
  assert.equal(lines(mixtures), ['0:0.125 1:0.875', '0:0.75 1:0.25']);
  assert.equal(lines(codes), ['0.1 2', '-3 0']);
});

test('lines: probabilities are a table, whatever the labels contain', () => {
  const odd = { ...labelled, classes: ['a\tb', 'c\nd\x1b[31m'] };
  const lines = [...formatPredictions(odd, form('lines', { probabilities: true }))];
  assert.equal(lines, [
    'label\ta\\tb\tc\\nd\\u001b[31m',
    'c\\nd\\u001b[31m\t0.250000\t0.750000',
    'a\\tb\t0.900000\t0.100000',
  ]);
  const plain = [...formatPredictions(odd, form('lines'))];
  assert.equal(plain, ['c\\nd\\u001b[31m', 'a\tb'], 'a label stays one line');
  const dense = [...formatPredictions(mixtures, form('lines', { probabilities: true }))];
  assert.equal(dense, ['topic0\ttopic1', '0.125000\t0.875000', '0.750000\t0.250000']);
});

test('csv: writes a header, row IDs, predictions and probabilities', () => {
  assert.equal(csv(labelled, ids), [
    ['customer', 'label', ...classes],
    ['00017', classes[1], '0.25', '0.75'],
    ["'=1+1", 'ham', '0.9', '0.1'],
  ]);
  assert.equal(csv(floats), [['prediction'], ['3.5'], ['-1e-7'], ['0.1']]);
  assert.equal(csv(doubles, ids)[2], ["'=1+1", '-0.333333333']);
  assert.equal(csv(mixtures), [
    ['topic', 'topic0', 'topic1'],
    ['1', '0.125', '0.875'],
    ['0', '0.75', '0.25'],
  ]);
});

test('csv: formulas are escaped with an apostrophe, but numbers are not', () => {
  const cells: readonly (readonly [string, string])[] = [
    ['=HYPERLINK("http://x.test")', '\'=HYPERLINK("http://x.test")'],
    ...(['@SUM(A1)', '+cmd', '-2+3', '\tx', '\rx', '-a', '＝1'] as const).map(
      (text) => [text, `'${text}`] as const,
    ),
    ...['-3.5', '+4', '-1e-5', '-,5', '-', 'a=b', '', ' x ', 'a\nb', '-0'].map(
      (text) => [text, text] as const,
    ),
  ];
  const best = Int32Array.from(cells, (_, i) => i);
  const all: Predictions = { kind: 'classes', classes: cells.map(([text]) => text), best };
  assert.equal(
    csv(all).slice(1).flat(),
    cells.map(([, safe]) => safe),
  );
  assert.equal(
    csv(all, undefined, true).slice(1).flat(),
    cells.map(([text]) => text),
  );
});

test('jsonl: writes one object per line', () => {
  assert.equal(json(labelled, ids), [
    { customer: '00017', label: classes[1], probabilities: { ham: 0.25, [classes[1]!]: 0.75 } },
    { customer: '=1+1', label: 'ham', probabilities: { ham: 0.9, [classes[1]!]: 0.1 } },
  ]);
  assert.equal(json(doubles)[1], { prediction: -0.333333333 });
  assert.equal(json(mixtures)[0], { topic: 1, probabilities: { topic0: 0.125, topic1: 0.875 } });
  const infinite: Predictions = { kind: 'numbers', values: Float64Array.of(Infinity) };
  assert.equal(json(infinite), [{ prediction: null }]);
});

test('an ID column that collides with an output column is renamed', () => {
  const names: RowNames = { columns: ['label', 'ham'], readCells: () => ['a', 'b'] };
  assert.equal(csv(labelled, names)[0], ['label_id', 'ham_id', 'label', ...classes]);
  const [first] = json(labelled, names) as [Record<string, unknown>];
  assert.equal([first['label_id'], first['ham'], first['label']], ['a', 'b', classes[1]]);
});

test('vector outputs are separate columns in CSV and an array in JSON', () => {
  assert.equal(csv(codes, ids), [
    ['customer', 'part0', 'part1'],
    ['00017', '0.1', '2'],
    ["'=1+1", '-3', '0'],
  ]);
  assert.equal(json(codes, ids), [
    { customer: '00017', code: [0.1, 2] },
    { customer: '=1+1', code: [-3, 0] },
  ]);
});

test.run();
