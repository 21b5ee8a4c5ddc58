// What users read: the report of every model fits on one screen and ends with its result, and neither help nor
// output uses the paraphrases that standard terms have replaced.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { commandNames } from '../../../src/apps/cli/arguments/commands.ts';
import { formatHelp } from '../../../src/apps/cli/arguments/help.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { Renderer } from '../../../src/apps/cli/render.ts';
import { createInlineHost } from '../../../src/jobs/host/inline-host.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { packageFolder, withFolder } from '../../helpers/command.ts';
import { trainable } from '../../helpers/registry.ts';
import { TerminalScreen } from '../../helpers/screen.ts';

const [screenRows, screenColumns] = [24, 100];

const retiredPhrases = [
  /\b(Right for|Off by|always saying|plain guess|It looks for|Hardly matter)\b/i,
  /\b(said|really) (yes|no)\b/,
  /\b(held back|holds? (some|rows) back|learnt|learns? from|left out|leaves? (it|them|one) out)\b/,
  /\b(what decides|what is predicted|what suits|chance of|of your own|goes on|anew|penalty)\b/i,
  /\d %/,
];

function assertStandardTerms(text: string, where: string): void {
  const flowing = text.replaceAll(/\s+/g, ' ');
  const found = retiredPhrases.flatMap((phrase) => phrase.exec(flowing)?.[0] ?? []);
  assert.equal(found, [], where);
}

test('help: no command and no model uses a retired phrase', () => {
  const topics = ['', ...commandNames, ...trainable.map(({ name }) => `train ${name}`)];
  for (const line of topics.flatMap((topic) => [`${topic} --help`, `${topic} --help all`])) {
    const request = parseCommandLine(line.trim().split(' '), trainable);
    assert.ok(request.kind === 'help', line);
    assertStandardTerms(formatHelp(request.topic, screenColumns), line);
  }
});

/** Runs a command, and returns what stays on the terminal. */
async function runOnTerminal(line: string): Promise<string> {
  const request = parseCommandLine(line.split(' '), trainable);
  assert.ok(request.kind === 'job');
  const screen = new TerminalScreen(screenColumns);
  const write = (text: string) => screen.write(text);
  const terminal = { terminal: true, outTerminal: true, color: false, out: write, err: write };
  const renderer = new Renderer(
    { ...terminal, columns: () => screenColumns, nowMs: () => 0 },
    request.view,
  );
  const done = await runJob(request.job, {
    onEvent: (event) => renderer.show(event),
    signal: new AbortController().signal,
    makeHost: createInlineHost,
  });
  renderer.result(done, request.job);
  return screen.text;
}

const examples = new Map<string, string>();

/** Copies the first lines of the example data into the working directory. */
function copyExamples(): void {
  const lineCounts = {
    'customers.csv': 801,
    'diamonds.csv': 601,
    'books.csv': Infinity,
    'digits.csv.gz': 300,
    'sotu.tsv.gz': 201,
  };
  for (const [name, count] of Object.entries(lineCounts)) {
    if (!examples.has(name)) {
      const bytes = readFileSync(join(packageFolder, 'examples/data', name));
      const text = (name.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
      examples.set(name, text.split('\n').slice(0, count).join('\n'));
    }
    writeFileSync(name.replace(/\.gz$/, ''), examples.get(name)!);
  }
}

async function withExamples(body: () => Promise<void>): Promise<void> {
  await withFolder(async (folder) => {
    process.chdir(folder);
    try {
      copyExamples();
      await body();
    } finally {
      process.chdir(packageFolder);
    }
  });
}

const accuracy = /^Accuracy \d+\.\d% ± \d+\.\d \(baseline \d+\.\d%\)$/;
const mae = /^MAE [\d.]+ ± [\d.]+ \(baseline [\d.]+\)$/;
const churn = 'customers.csv --label churned';
const prices = 'diamonds.csv --label price';

/** The arguments and the last line of the report, for all but classifiers and regressors with their defaults. */
const trainings: Readonly<Record<string, readonly [string, RegExp]>> = {
  auto: [`${churn} --budget 2s`, accuracy],
  mlr: ['digits.csv', accuracy],
  'random-forest': [`${churn} --n-estimators 10`, accuracy],
  fm: [prices, mae],
  dnn: [`${churn} --max-iter 3`, accuracy],
  cnn: ['digits.csv --max-iter 2', accuracy],
  kmeans: ['digits.csv', /far from the overall mean/],
  'isolation-forest': ['customers.csv', /anomaly rate/],
  pca: ['diamonds.csv', /explained/],
  'truncated-svd': ['digits.csv', /explained/],
  'extra-trees': [`${churn} --n-estimators 10`, accuracy],
  'gaussian-mixture': [
    'digits.csv --n-components 3 --covariance-type diag',
    /far from the overall mean/,
  ],
  dbscan: ['digits.csv --eps 20', /noise rate/],
  hdbscan: ['digits.csv', /noise rate/],
  'neighbour-search': ['digits.csv', /the nearest rows of each row$/],
  umap: ['digits.csv --max-iter 5', /the place of each row on the map$/],
  nmf: ['digits.csv --max-iter 5', /error/],
  'sparse-coding': ['digits.csv --max-iter 2', /^ +\D+ [\d.]+$/],
  dml: ['digits.csv --max-iter 2', /^ +1-NN accuracy, learned metric +[\d.]+%$/],
  mf: ['books.csv', /popularity baseline/],
  lda: ['sotu.tsv --max-iter 2', /likelihood|perplexity|topics/],
  medlda: ['sotu.tsv --label party --max-iter 2', accuracy],
};

for (const { name, labels } of trainable) {
  test(`train ${name}: the report fits on one screen, with the result last`, () =>
    withExamples(async () => {
      const [words, result] =
        trainings[name] ?? (labels === 'number' ? [prices, mae] : [churn, accuracy]);
      const text = await runOnTerminal(`train ${name} ${words} --out model`);
      const lines = text.split('\n');
      assert.ok(lines.length <= screenRows, `${lines.length} lines:\n${text}`);
      assert.match(lines.at(-1) ?? '', result, text);
      assertStandardTerms(text, text);
    }));
}

test('output: the commands that read data and models use no retired phrase', () =>
  withExamples(async () => {
    for (const line of [
      `inspect ${churn} --details`,
      `train boosting ${churn} --cross-validate 3 --cost fn=5,fp=1 --out model`,
      'evaluate model customers.csv',
      'explain model customers.csv --row 3',
      `train lasso ${prices} --interval 90 --out linear`,
      'evaluate linear diamonds.csv',
      'explain linear',
    ]) {
      assertStandardTerms(await runOnTerminal(line), line);
    }
  }));

test.run();
