// The files of the package for browsers are small, run without anything of Node, and report errors clearly.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createContext, runInContext } from 'node:vm';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import type { Prediction } from '../../../src/models/anywhere/row-model.ts';
import type { SystemError } from '../../../src/base/errors.ts';
import { packageFolder } from '../../helpers/command.ts';

const dist = join(packageFolder, 'build/dist');
const customers = join(packageFolder, 'test/testdata/releases/8faefe0/customers');

type Card = { readonly model: string; readonly facts: Readonly<Record<string, unknown>> };
const readCard = (name: string) =>
  JSON.parse(readFileSync(join(customers, name, 'model.json'), 'utf8')) as Card;
const readWeights = (name: string) => readFileSync(join(customers, name, 'weights.safetensors'));

const row = { age: 33, city: 'Oslo', joined: '2021-03-04', vip: 1, paid: 80.5, member: true };
const completeRow = { ...row, income: 3100 };

/**
 * An alarm for each file's size, and a model that it opens. More than half of the smallest file reads cells as
 * people write them: dates, durations, units, decimal commas.
 */
const files = [
  ['anywhere.js', 45_800, 'neighbours'],
  ['anywhere-nets.js', 29_600, 'dnn'],
  ['anywhere-tables.js', 29_300, 'logistic'],
] as const;

for (const [name, most, saved] of files) {
  const text = readFileSync(join(dist, name), 'utf8');

  test(`${name} has at most ${most} bytes, compressed`, () => {
    const bytes = gzipSync(text, { level: 9 }).length;
    assert.ok(bytes <= most, `${bytes} bytes`);
  });

  test(`${name} needs only plain JavaScript and TextDecoder, and refuses other weights`, () => {
    const script = text.replace(/export\{([\w$]+) as open\};?/, 'globalThis.open=$1;');
    const [card, weights] = [readCard(saved), readWeights(saved)];
    // Edge workers forbid `eval` and compile no WebAssembly.
    const codeGeneration = { strings: false, wasm: false };
    const context = createContext(
      { TextDecoder, card, weights, whole: completeRow },
      { codeGeneration },
    );
    runInContext(
      `delete globalThis.WebAssembly; delete globalThis.SharedArrayBuffer; ${script}`,
      context,
    );
    const found = runInContext('open(card, weights).predict(whole)', context) as Prediction;
    assert.is(found, openAny(card, weights).predict(completeRow));
    // Weights of the same shape, as after a retraining.
    const stale = Uint8Array.from(weights, (byte, at) =>
      at === weights.length - 4 ? ~byte : byte,
    );
    const attempt = 'try { open(card, stale) } catch ({ code }) { code }';
    assert.is(runInContext(attempt, Object.assign(context, { stale })), 'ERR_CHECKPOINT');
  });
}

function refused(body: () => unknown): string {
  try {
    body();
  } catch (error) {
    return `${(error as SystemError).code} ${(error as Error).message}`;
  }
  return 'nothing';
}

test('an invalid or truncated model file throws ERR_CHECKPOINT', () => {
  const [card, weights] = [readCard('logistic'), readWeights('logistic')];
  const wrong: readonly (readonly [unknown, unknown, RegExp])[] = [
    [undefined, weights, /^ERR_CHECKPOINT the card must be the parsed model\.json/],
    [{}, weights, /^ERR_CHECKPOINT the card must be/],
    [JSON.stringify(card), weights, /^ERR_CHECKPOINT the card must be/],
    [card, undefined, /^ERR_CHECKPOINT the weights: header longer than file/],
    [card, new ArrayBuffer(0), /^ERR_CHECKPOINT the weights: header longer than file/],
    [card, new TextEncoder().encode('<!doctype html>'), /^ERR_CHECKPOINT the weights: /],
    [card, weights.subarray(0, 40), /^ERR_CHECKPOINT the weights: header longer than file/],
    [card, weights.subarray(0, -4), /^ERR_CHECKPOINT the weights: tensor "\w+" must/],
    [
      card,
      readWeights('random-forest'),
      /^ERR_CHECKPOINT model\.json and the weights are from different models/,
    ],
    [
      readCard('random-forest'),
      weights,
      /^ERR_CHECKPOINT model\.json and the weights are from different models/,
    ],
    [
      readCard('dnn'),
      weights,
      /^ERR_CHECKPOINT model\.json and the weights are from different models/,
    ],
  ];
  for (const [given, bytes, words] of wrong) {
    assert.match(
      refused(() => openAny(given as object, bytes as ArrayBuffer)),
      words,
    );
  }
});

test('custom algorithms and custom layers require the full library', () => {
  const [card, weights] = [readCard('logistic'), readWeights('logistic')];
  const own = { ...card, checksum: undefined, facts: { ...card.facts, program: 'ridge.mjs' } };
  assert.match(
    refused(() => openAny(own, weights)),
    /^ERR_CONFIG .* use .* perpetuum predict/,
  );
  const { checksum: _, ...net } = readCard('dnn');
  const layers = { ...net, facts: { ...net.facts, layers: '4, own swish', kernels: 'data:,' } };
  assert.match(
    refused(() => openAny(layers, readWeights('dnn'))),
    /^ERR_CONFIG custom layers only run in batches/,
  );
});

test('the error for a missing column names the column', () => {
  const model = openAny(readCard('logistic'), readWeights('logistic'));
  assert.is(model.predict(completeRow), 'no');
  assert.match(
    refused(() => model.predict(row)),
    /^ERR_CONFIG the row must have "income"/,
  );
  assert.match(
    refused(() => model.predictProba([1, 2])),
    /^ERR_CONFIG the row must be an object, or a list of \d+ numbers, got \[ 1, 2 \]$/,
  );
  const large = { ...completeRow, income: 1e39 };
  assert.match(
    refused(() => model.predict(large)),
    /^ERR_DATA row.income is beyond the range/,
  );
});

test.run();
