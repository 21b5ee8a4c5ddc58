// Models that releases stored predict the same for single rows as `perpetuum predict` did for their files: its
// answers are in test/testdata/releases. The package for browsers predicts the same, to the bit.
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allModels, openAny } from '../../../src/models/anywhere/all-models.ts';
import { netModels } from '../../../src/models/anywhere/net-models.ts';
import { tableModels } from '../../../src/models/anywhere/table-models.ts';
import type { Prediction } from '../../../src/models/anywhere/row-model.ts';
import { splitCells } from '../../../src/data/probe/cells.ts';
import { packageFolder } from '../../helpers/command.ts';
import { listStoredFolders, releases } from '../../helpers/releases.ts';
import { readTranscript } from '../../helpers/transcript.ts';

const folders = listStoredFolders().map((place) => join(releases, place));

type Card = {
  readonly model: string;
  readonly facts: {
    readonly features?: number;
    readonly words?: number;
    readonly base: number;
    readonly schema?: { readonly features: readonly { name: string; part?: { column: string } }[] };
  };
};

/** The pixels of each image: a header has how many there are, and their height and width. */
function readImages(file: Buffer): readonly Uint8Array[] {
  const [count, pixels] = [file.readUInt32BE(4), file.readUInt32BE(8) * file.readUInt32BE(12)];
  return Array.from({ length: count }, (_, i) =>
    file.subarray(16 + i * pixels).subarray(0, pixels),
  );
}

/** The numbers of a line such as `1 2:0.5 7:1`. */
function sparseRow(
  line: string,
  { features = 0, words = features, base, schema }: Card['facts'],
): number[] {
  const row = new Array<number>(words).fill(schema?.absentIsMissing ? NaN : 0);
  for (const [, column, value] of line.matchAll(/(\d+):(\S+)/g))
    row[Number(column) - base] = Number(value);
  return row;
}

/** Rows of a table by the names of its columns; lists of numbers where the model knows no names. */
function readRows(path: string, { model, facts }: Card): readonly object[] {
  if (path.endsWith('.idx')) return readImages(readFileSync(path));
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  if (path.endsWith('.svm')) return lines.map((line) => sparseRow(line, facts));
  const delimiter = lines[0]!.includes(';') ? ';' : ',';
  const [names = [], ...rows] = lines.map((line) => splitCells(line, delimiter));
  const { features } = facts.schema ?? {};
  if (model === 'mf') return rows.map(([user, item]) => ({ user, item }));
  if (features === undefined) return rows.map((cells) => cells.slice(0, -1).map(Number));
  // The columns of a converted model have names, those of the file have none.
  if (features.every(({ name, part }) => names.includes(part?.column ?? name))) {
    return rows.map((cells) => Object.fromEntries(cells.map((cell, i) => [names[i] ?? '', cell])));
  }
  return [names, ...rows].map((cells) =>
    Object.fromEntries(features.map(({ name }, i) => [name, cells[i]])),
  );
}

/** Six digits, as the command line prints them. */
const isSame = (found: Prediction, wanted: string) =>
  typeof found === 'number'
    ? Math.abs(found - Number(wanted)) <= 2e-5 * Math.max(1, Math.abs(found))
    : String(found) === wanted;

/**
 * Other cells of a file may decide the format of one, if the model has no record of it: `mixed`. Columns without
 * names, as in `days`, `plain` and those of `lightgbm`, are no columns of an object. Random numbers of `lda` depend on the
 * number of a document.
 */
const unlike = [
  'mixed/mlr',
  'mixed/random-forest',
  'days/model',
  'plain/mlr',
  'plain/random-forest',
  'others/lightgbm',
  'lda-counts/model',
  'text-rules/lda',
  // Texts with several labels each.
  'documents/several',
];

/** The model, opened by the smallest file of the package that has it. */
async function inPackage(card: Card, weights: Buffer): Promise<ReturnType<typeof openAny>> {
  const kind = ['tables', 'nets'].find((_, i) =>
    Object.hasOwn([tableModels, netModels][i]!, card.model),
  );
  const name = kind === undefined ? 'anywhere.js' : `anywhere-${kind}.js`;
  const { href } = pathToFileURL(join(packageFolder, 'build/dist', name));
  const { open } = (await import(href)) as { open: typeof openAny };
  return open(card, weights);
}

/** The cells of a line of predictions: of several targets side by side, with quantiles, the ends of an interval or the probabilities. */
function predictCells(
  model: ReturnType<typeof openAny>,
  row: object,
  shares: boolean,
): Prediction[] {
  const { targets } = model;
  if (targets !== undefined) {
    return Object.values(targets).flatMap((own) => predictCells(own as typeof model, row, shares));
  }
  if (model.quantiles !== undefined) return model.quantiles(row);
  if (model.interval !== undefined) return Object.values(model.interval(row));
  const likely = shares && model.classes.length > 0 ? model.predictProba(row) : [];
  return [model.predict(row), ...likely].flat() as Prediction[];
}

const asked =
  /^\$ perpetuum predict (\S+) (\S+\.(?:csv|svm|idx))(?: labels\.idx| --no-header)?( --probabilities)?$/;

for (const folder of folders) {
  const place = relative(releases, folder).replaceAll(sep, '/');
  const text = readFileSync(join(folder, 'commands.txt'), 'utf8');
  for (const exchange of readTranscript(text)) {
    const [, name = '', file = '', shares] = asked.exec(exchange.asked) ?? [];
    const path = join(folder, name, 'model.json');
    if (file === '' || !existsSync(path) || unlike.includes(`${basename(folder)}/${name}`))
      continue;
    const card = JSON.parse(readFileSync(path, 'utf8')) as Card;
    // Single rows are predicted from one file of weights.
    if (!Object.hasOwn(allModels, card.model) || 'parts' in card) continue;
    test(`${place}: ${exchange.asked}`, async () => {
      const weights = readFileSync(join(folder, name, 'weights.safetensors'));
      const model = openAny(card, weights);
      const packaged = await inPackage(card, weights);
      const rows = readRows(join(folder, file), card);
      const isHeaded = shares !== undefined || model.targets !== undefined;
      const lines = exchange.answer.split('\n').slice(isHeaded ? 1 : 0);
      assert.is(rows.length, lines.length);
      rows.forEach((row, i) => {
        assert.equal(packaged.predict(row), model.predict(row));
        const found = predictCells(model, row, shares !== undefined);
        const wanted = lines[i]!.split(typeof found[0] === 'number' ? /\s/ : '\t');
        const same =
          found.length === wanted.length && found.every((one, k) => isSame(one, wanted[k]!));
        assert.ok(same, `row ${i}: ${found.join(' ')}, predict said ${wanted.join(' ')}`);
      });
    });
  }
}

test('a released LDA model reproduces its recorded topics from word counts', () => {
  const folder = join(releases, '1e4a981/lda-counts');
  const card = JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')) as Card;
  const model = openAny(card, readFileSync(join(folder, 'model/weights.safetensors')));
  const [first = []] = readRows(join(folder, 'data.svm'), card);
  const said = readTranscript(readFileSync(join(folder, 'commands.txt'), 'utf8'));
  const shares = said.find(({ asked: words }) => words.endsWith('--probabilities'));
  const wanted = shares?.answer.split('\n')[1]?.split('\t') ?? [];
  const found = [model.predict(first)].flat();
  assert.is(found.length, wanted.length);
  assert.ok(
    found.every((share, k) => isSame(share, wanted[k]!)),
    `${found.join(' ')}, ${wanted.join(' ')}`,
  );
});

test.run();
