// The files that README.md and the pages in docs/ speak of: small ones, by the same names.
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { createPrng } from '../../src/base/prng.ts';
import { describeTensor, encodeOnnxFile } from '../../src/models/interop/onnx/file.ts';
import { createGraph } from '../../src/models/interop/onnx/graph.ts';
import { createNpy, createWorkbook } from './archives.ts';
import { packageFolder } from './command.ts';
import { idxFile } from './data-oracle.ts';
import { pngFile } from './images.ts';
import { mustMatchOutput, type Page } from './manual.ts';
import { linkPackage } from './platform.ts';

const prng = createPrng(1, 0);
export const pick = <T>(list: readonly T[]): T => list[prng.below(list.length)]!;
export const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');

const subjects = ['rivers bridges water stones boats', 'markets prices money banks trade'];
export const drawText = (i: number) =>
  Array.from({ length: 12 }, () => pick(subjects[i % 2]!.split(' '))).join(' ');

const known = [
  '34,Paris,2021-03-04,,no',
  '51,Oslo,2020-11-30,4200,yes',
  '45,Paris,2019-01-15,3900,no',
  '62,Oslo,2022-07-01,5100,yes',
  '29,Rome,2021-05-12,2800,no',
  '38,Rome,2021-09-02,3100,no',
];
/** Enough of them to hold some back. */
const customers = ['customer_id,age,city,joined,income,churned']
  .concat(Array.from({ length: 24 }, (_, i) => `c${1001 + i},${known[i % 6]}`))
  .concat('')
  .join('\n');
/** Two kinds of readers, each with books of its own. */
export const ratings = `user,item,rating
alice,Dune,5
alice,Solaris,4
alice,Emma,1
bob,Dune,4
bob,Solaris,5
bob,Neuromancer,5
bob,Persuasion,2
carol,Emma,5
carol,Persuasion,4
carol,Dune,1
dave,Emma,4
dave,Persuasion,5
dave,Solaris,2
dave,Neuromancer,1
`;
const number = () => prng.uniform().toFixed(3);
const row = (...cells: readonly string[]) =>
  `<row>${cells.map((text) => `<c t="inlineStr"><is><t>${text}</t></is></c>`).join('')}</row>`;
const bag = (i: number) => (i % 2 === 0 ? '0 1:2 2:1' : '1 4:2 5:1');

/** The beginning of an example's data: all of it would take some commands half a minute. */
export function example(name: string): string {
  const text = gunzipSync(readFileSync(join(packageFolder, 'examples/data', name))).toString();
  return text.split('\n').slice(0, 400).join('\n') + '\n';
}

const [a9a, digits] = [example('a9a.gz'), example('digits.csv.gz')];

const searchResults = (count: number) =>
  'query,words,age,grade\n' +
  lines(count, (i) => `q${i >> 3},${number()},${i % 7},${(i * 5) % 8 < 2 ? 2 : i % 2}`);
const { numbers: lightgbm } = JSON.parse(
  readFileSync(join(packageFolder, 'test/testdata/lightgbm.json'), 'utf8'),
) as { numbers: { model: string } };

const plainExample = (name: string) => readFileSync(join(packageFolder, 'examples/data', name));

/** Images of two kinds: dark ones with a light half, and the other way around. */
const photo = (i: number) =>
  pngFile(
    Array.from({ length: 8 }, (_, y) =>
      new Array<number>(8).fill(y < 4 === (i % 2 === 0) ? 30 + i : 200),
    ),
    { colours: 'grey', depth: 8 },
  );

const pixels = Array.from({ length: 60 * 36 }, (_, i) => (i * (i % 7)) % 256);

/** A line through two columns, as another program writes it. */
function onnxOfLine(): Uint8Array {
  const graph = createGraph();
  const line = [graph.constant([0.5, -2], [2, 1]), graph.constant([3])];
  graph.node('Gemm', ['table', ...line], { to: 'number' });
  return encodeOnnxFile(graph, {
    name: 'line',
    version: '1',
    inputs: [describeTensor('table', 2)],
    outputs: [describeTensor('number', 1)],
    metadata: {},
  });
}

/** Files by the names that the pages use. */
const files: Readonly<Record<string, string | Uint8Array>> = {
  'customers.csv': customers,
  'new.csv': customers,
  'later.csv': customers,
  'train.csv': customers,
  'test.csv': customers,
  'ratings.csv': ratings,
  'held-out.csv': ratings,
  'iris.csv': 'width,length,species\n' + lines(12, (i) => `${i % 3},${i % 5},s${i % 3}`),
  'plays.csv': 'user,song,plays\n' + lines(12, (i) => `u${i % 4},s${i % 3},${i}`),
  'survey.xlsx': createWorkbook({ Answers: row('a', 'b') + row('1', '2') }),
  'a9a.gz': gzipSync(a9a),
  'digits.csv': digits,
  'found.csv': searchResults(80),
  'found-later.csv': searchResults(16),
  'lightgbm.txt': lightgbm.model,
  'pipeline.onnx': onnxOfLine(),
  'images.gz': gzipSync(idxFile([60, 6, 6], Buffer.from(pixels))),
  'labels.gz': gzipSync(idxFile([60], Buffer.from(pixels.slice(0, 60).map((value) => value % 3)))),
  'houses.csv':
    'rooms,area,price\n' +
    lines(30, (i) => `${i % 5},${40 + i},${900 * i + 5e4 + 1300 * ((i * i) % 11)}`),
  'survey.csv':
    'age,region,design_weight,voted\n' +
    lines(60, (i) => `${20 + i},r${i % 3},${1 + (i % 4) / 2},${(i * 7) % 60 > 25 ? 'yes' : 'no'}`),
  'trips.csv':
    'distance,bus,car,train,mode\n' +
    lines(
      60,
      (i) =>
        `${1 + ((i * 13) % 50)},${(i % 7) / 4},${(i % 5) / 3},${(i % 4) / 2},${['bus', 'car', 'train'][i % 3]}`,
    ),
  'loans.csv':
    'income,bureau_log_odds,default\n' +
    lines(
      60,
      (i) => `${20 + ((i * 13) % 50)},${(i % 7) / 2 - 2},${(i * 7) % 5 > 2 ? 'yes' : 'no'}`,
    ),
  'claims.csv':
    'age,region,years,claims\n' +
    lines(60, (i) => `${20 + i},${'abc'[i % 3]},${(1 + (i % 4)) / 4},${((i * 7) % 5) >> 1}`),
  'news.tsv': lines(40, (i) => `${i % 2 === 0 ? 'rivers' : 'markets'}\t${drawText(i)}`),
  'examples/data/a9a.gz': gzipSync(a9a),
  'examples/data/customers.csv': plainExample('customers.csv'),
  'examples/data/customers-later.csv': plainExample('customers-later.csv'),
  'examples/data/digits.csv.gz': gzipSync(digits),
  'examples/data/sotu.tsv.gz': gzipSync(example('sotu.tsv.gz')),
  'examples/13-lasso.ts': readFileSync(join(packageFolder, 'examples/13-lasso.ts')),
  'examples/svm.kernel.ts': readFileSync(join(packageFolder, 'examples/svm.kernel.ts')),
  'fm.kernel.wasm': readFileSync(join(packageFolder, 'build/wasm/fm.kernel.wasm')),
  'svm.kernel.wasm': readFileSync(join(packageFolder, 'build/wasm/svm.kernel.wasm')),
  'slope.kernel.wasm': readFileSync(join(packageFolder, 'build/wasm/slope.kernel.wasm')),
  'data.csv': lines(60, (i) => `${i % 7},${number()},${number()},${number()}`),
  'data.svm.gz': gzipSync(lines(60, (i) => `${i % 2} 1:${number()} 2:${number()} 3:${number()}`)),
  'train.svm': lines(40, bag),
  'test.svm': lines(10, bag),
  'new.svm': lines(4, bag),
  'docword.txt': `20\n4\n40\n${lines(40, (i) => `${(i >> 1) + 1} ${(i & 1) + 1 + (i & 2)} 2`)}`,
  'vocab.txt': 'rivers\nbridges\nmarkets\nprices\n',
  'held-out.txt': lines(8, drawText),
  'new.txt': lines(3, drawText),
  ...Object.fromEntries(
    Array.from({ length: 12 }, (_, i) => [
      `photos/${i % 2 === 0 ? 'cat' : 'dog'}/${i}.png`,
      photo(i),
    ]),
  ),
  'new-photos/1.png': photo(1),
  'images.npy': createNpy(
    "'|u1'",
    [12, 2, 2],
    Uint8Array.from({ length: 48 }, (_, i) => (i * 37) % 251),
  ),
  'labels.npy': createNpy(
    "'|u1'",
    [12],
    Uint8Array.from({ length: 12 }, (_, i) => i % 2),
  ),
  'crawl.txt.gz': gzipSync(lines(40, drawText)),
};

/** A folder in `folder` for a page, as its reader has one who has installed the package. */
export function createPageFolder(folder: string, page: Page, use: string): string {
  const { path } = page;
  const own = join(folder, path.replaceAll('/', '-'), use);
  for (const name of ['node_modules', 'examples/data']) {
    mkdirSync(join(own, name), { recursive: true });
  }
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(own, name)), { recursive: true });
    writeFileSync(join(own, name), content);
  }
  if (mustMatchOutput(page)) {
    cpSync(join(packageFolder, 'examples/data'), join(own, 'examples/data'), { recursive: true });
  }
  // The program of this page loads a model that is there.
  if (path === 'docs/guide/import-and-export.md') {
    cpSync(join(packageFolder, 'test/testdata/scikit-learn/forest-of-two'), join(own, 'forest'), {
      recursive: true,
    });
  }
  linkPackage(join(own, 'node_modules/perpetuum'));
  // The README is followed in a clone, which has the compiler.
  if (path === 'README.md') {
    const compiler = 'node_modules/assemblyscript';
    symlinkSync(join(packageFolder, compiler), join(own, compiler), 'junction');
  }
  return own;
}

let sampledTables: readonly (readonly [name: string, content: string | Uint8Array])[] | undefined;

/** Replaces the larger example tables in a page's folder by every nth row. */
export function sampleExampleData(pageFolder: string): void {
  sampledTables ??= Object.entries({
    'customers.csv': 5,
    'diamonds.csv': 5,
    'sotu.tsv.gz': 40,
  }).map(([name, step]) => {
    const isPacked = name.endsWith('.gz');
    const rows = String(isPacked ? gunzipSync(plainExample(name)) : plainExample(name))
      .trimEnd()
      .split('\n');
    const text = lines(Math.ceil(rows.length / step), (i) => rows[i * step]!);
    return [name, isPacked ? gzipSync(text) : text];
  });
  for (const [name, content] of sampledTables)
    writeFileSync(join(pageFolder, 'examples/data', name), content);
}

/** Replacement for `// …` in a list of people. */
const people = lines(20, (i) => {
  const [age, city] = [20 + 2 * i, pick(['Paris', 'Oslo'])];
  return `{ age: ${age}, city: '${city}', income: ${90 * age}, churned: ${age > 40} },`;
});

/** Stands in for `model.score`. The mean has an R² of 0, and a classifier's report has the accuracy of the majority class. */
const scoreAgainstBaseline = `
async function scoreAgainstBaseline(model, ...args) {
  const { r2, accuracy } = await model.score(...args);
  const baseline = accuracy === undefined ? undefined : (await model.report?.(...args))?.baseline;
  if (r2 <= 0 || accuracy <= baseline?.accuracy)
    throw new Error('an example scores ' + (r2 ?? accuracy) + ', and does not beat its baseline');
  return model.score(...args);
}`;

/** Makes a program fail if a model that it scores is no better than a constant. A baseline has that name. */
export const requireGoodScores = (program: string): string =>
  program.replaceAll(/await (?!baseline|dummy)(\w+)\.score\(/g, 'await scoreAgainstBaseline($1, ') +
  scoreAgainstBaseline;

/**
 * The programs of a page as one: each may use the variables of earlier ones, and the texts that the page mentions.
 * `await call(…); // [value]` compares the two.
 */
export function joinProgram(blocks: readonly string[]): string {
  const imports = /^import \{ (.*) \} from 'perpetuum';$/gm;
  const code = blocks.join('\n{\n') + '}'.repeat(blocks.length - 1);
  const names = [...code.matchAll(imports)].flatMap(([, list = '']) => list.split(', '));
  const texts = Array.from({ length: 20 }, (_, i) => drawText(i));
  return [
    `import { ${[...new Set(names)].join(', ')} } from 'perpetuum';`,
    "import { deepEqual } from 'node:assert/strict';",
    `const texts = ${JSON.stringify(texts)};`,
    'const labels = texts.map((_, i) => (i % 2 === 0 ? "rivers" : "markets"));',
    code
      .replaceAll(imports, '')
      .replaceAll(/^ *\/\/ …$/gm, people)
      .replaceAll(/^(await .*?); +\/\/ (\[.*\])$/gm, 'deepEqual(Array.from($1), $2);'),
  ].join('\n');
}
