// `perpetuum map` on planted groups of vectors: the columns that it chooses, its clusters, and what it writes.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { parquetReadObjects } from 'hyparquet';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import type { MapData } from '../../../src/jobs/map/page/types.ts';
import { createNpy } from '../../helpers/archives.ts';
import { perpetuum } from '../../helpers/command.ts';
import { longTest } from '../../helpers/long.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { runLine } from '../../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-map-'));
test.after(() => rmSync(folder, { recursive: true }));
const read = (name: string) => readFileSync(join(folder, name), 'utf8');
const write = (name: string, contents: string | Uint8Array) =>
  writeFileSync(join(folder, name), contents);

/** Three directions, the last with most rows. Lengths vary a hundredfold, so only the cosine finds the groups. */
const prng = createPrng(1);
const groups = upTo(120).map((row) => [0, 1, 1, 2, 2, 2][row % 6]!);
const rows = groups.map((group, row) => {
  const length = row % 5 < 2 ? 10 : 0.1;
  return {
    doc_id: `00${row}`,
    body: `=note ${row} </script><img src=x> about the subject ${group}`,
    shelf: `shelf ${row % 4}`,
    price: 1000 * (row % 2) + ((row * 7) % 31) + 0.5,
    embedding: upTo(8).map((j) => Math.fround(length * (+(j === group) + drawNormal(prng) / 20))),
  };
});
/** Clusters are numbered by size. */
const expected = groups.map((group) => 2 - group);

const toLines = (lines: readonly unknown[]) => `${lines.join('\n')}\n`;
const toJsonLines = (records: readonly object[]) => toLines(records.map((r) => JSON.stringify(r)));
write('a.jsonl', toJsonLines(rows));
write(
  'a.csv',
  toLines([
    ['doc_id', 'body', 'shelf', 'price', ...upTo(8).map((j) => `dim${j}`)],
    ...rows.map((row) => Object.values(row).flat()),
  ]),
);
write('a.npy', createNpy("'<f4'", [120, 8], Float32Array.from(rows.flatMap((r) => r.embedding))));
const optional = { repetition_type: 'OPTIONAL' } as const;
const string = { ...optional, type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;
const parquet = parquetWriteBuffer({
  columnData: Object.keys(rows[0]!).map((name) => ({
    name,
    data: rows.map((row) => row[name as keyof typeof row]),
  })),
  schema: [
    { name: 'root', num_children: 5 },
    ...['doc_id', 'body', 'shelf'].map((name) => ({ name, ...string })),
    { name: 'price', ...optional, type: 'DOUBLE' },
    { name: 'embedding', ...optional, converted_type: 'LIST', num_children: 1 },
    { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
    { name: 'element', ...optional, type: 'FLOAT' },
  ],
});
write('a.parquet', new Uint8Array(parquet));

async function map(line: string) {
  const { done, said } = await runLine(folder, `map ${line} --page @map.html --threads 1`);
  assert.ok(done.command === 'map');
  const html = read('map.html');
  const data = JSON.parse(/id="data">(.*?)<\/script>/s.exec(html)![1]!) as MapData;
  return { ...done, said, html, data, labels: data.colorings[0].codes };
}

const described = { text: 'body', id: 'doc_id', colorBy: ['shelf', 'price'] };
for (const [file, columns] of Object.entries({
  'a.jsonl': { vector: 'embedding', ...described },
  'a.parquet': { vector: 'embedding', ...described },
  'a.csv': { vector: 'dim0 to dim7', ...described },
  'a.npy': { vector: '0 to 7', text: null, id: null, colorBy: [] },
})) {
  test(`map: finds the groups from the vectors alone, and names the columns (${file})`, async () => {
    const result = await map(`@${file}`);
    assert.equal([result.columns, result.dimensions], [columns, 8]);
    assert.match(result.said, `vector: ${columns.vector}`);
    assert.equal(result.labels, expected);
    assert.equal(
      result.clusters.map(({ rows: size, typical }) => [size, expected[typical.index]]),
      [60, 40, 20].map((size, cluster) => [size, cluster]),
    );
    if (columns.text === null) return assert.not.match(result.html, 'This file contains');
    assert.match(result.html, 'This file contains the text of every row');
    assert.not.match(result.html, '<img');
    const { ids, texts, colorings } = result.data;
    assert.equal([ids, texts], [rows.map((r) => r.doc_id), rows.map((r) => r.body)]);
    const [, shelf, price] = colorings;
    assert.ok(shelf?.kind === 'categories' && price?.kind === 'scale');
    assert.equal(
      [shelf.codes.map((code) => shelf.categories[code]!.label), price.values],
      [rows.map((r) => r.shelf), rows.map((r) => r.price)],
    );
  });
}

test('map: options choose the columns, and --drop keeps one out of the page', async () => {
  const chosen = await map('@a.csv --vector dim --text shelf --color-by price --drop body,doc_id');
  const columns = { vector: 'dim0 to dim7', text: 'shelf', id: null, colorBy: ['price'] };
  assert.equal([chosen.columns, chosen.data.initial], [columns, 1]);
  assert.not.match(chosen.html, 'about the subject');
  write('b.csv', toLines(rows.map(({ embedding }, row) => [...embedding, groups[row]])));
  const { dimensions, data } = await map('@b.csv --color-by 8');
  const [, label] = data.colorings;
  assert.equal([dimensions, label?.kind === 'categories' && label.codes], [8, groups]);
});

test('map: a column of labels is a color, and a coordinate is a part of the vector', async () => {
  const writeTable = (names: string, extra: (row: number) => number) =>
    write(
      'c.csv',
      toLines([names, ...rows.map(({ embedding }, row) => [...embedding.slice(0, 3), extra(row)])]),
    );
  for (const name of ['label', 'Class', 'target', 'y', 'topic_id']) {
    writeTable(`length,width,depth,${name}`, (row) => (row * row) % 7);
    const { columns, labels } = await map('@c.csv');
    assert.equal([columns.colorBy, labels], [[name], expected], name);
  }
  writeTable('w,x,z,y', (row) => (row * row) % 7);
  assert.is((await map('@c.csv')).dimensions, 4);
});

test('map: vectors of zeros are in no cluster, and do not change the others', async () => {
  const zeros = upTo(30).map(() => ({ embedding: upTo(8).fill(0) }));
  write('z.jsonl', toJsonLines([...zeros, ...rows.map(({ embedding }) => ({ embedding }))]));
  const { labels, clusters } = await map('@z.jsonl');
  assert.equal(labels, [...zeros.map(() => -1), ...expected]);
  assert.equal(
    clusters.map(({ typical }) => labels[typical.index]),
    [0, 1, 2],
  );
});

longTest('map: every option of UMAP and HDBSCAN changes the result, and is a setting', async () => {
  const summarize = async (options: string) => {
    const { settings } = await map(`@a.npy --out @o.csv ${options}`);
    return { settings, rows: read('o.csv') };
  };
  const base = await summarize('--random-state 1');
  assert.is(base.settings['minClusterSize']!.source, 'rule');
  for (const [flag, value] of Object.entries({
    'n-neighbors': 4,
    'min-dist': 0.5,
    metric: 'euclidean',
    'min-cluster-size': 30,
    'min-samples': 30,
    'max-cluster-size': 50,
  })) {
    const changed = await summarize(`--${flag} ${value}`);
    const name = flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    assert.equal(changed.settings[name], { value, source: 'user' });
    assert.is.not(changed.rows, base.rows, flag);
  }
  assert.is.not((await summarize('--random-state 2')).rows, base.rows);
});

test('map: a cluster with most of the rows is split, unless a size is given', async () => {
  const draws = createPrng(2);
  const points = upTo(400).map((row) => upTo(4).map(() => 100 * +(row >= 360) + drawNormal(draws)));
  write('island.csv', toLines(points));
  const line = '@island.csv --metric euclidean';
  const [whole, split] = [await map(`${line} --max-cluster-size 400`), await map(line)];
  assert.is(whole.clusters[0]!.rows, 360);
  assert.ok(split.clusters[0]!.rows <= 200);
  assert.equal(split.settings['maxClusterSize'], { value: 200, source: 'trial', by: 'map-split' });
});

test('map: --out has each row with its cluster, strength and position', async () => {
  const { said } = await map('@a.jsonl --out @o.csv');
  assert.match(said, 'escaped with an apostrophe');
  const [header, first] = read('o.csv').split('\n');
  assert.is(header, 'doc_id,body,cluster,strength,x,y');
  assert.match(first!, /^000,"?'=note 0 .*,2,[\d.]+,-?[\d.]+,-?[\d.]+$/);
  const { data } = await map('@a.parquet --out @o.parquet --keep price');
  const file = new Uint8Array(readFileSync(join(folder, 'o.parquet'))).buffer;
  const written = await parquetReadObjects({
    file,
    compressors: { GZIP: (page) => gunzipSync(page) },
  });
  assert.equal(
    written.map(({ price, cluster }) => [price, cluster]),
    rows.map(({ price }, row) => [price, expected[row]]),
  );
  assert.ok(written.every(({ strength }) => strength > 0 && strength <= 1));
  const findLast = (values: readonly number[]) => values.indexOf(Math.max(...values));
  assert.is(findLast(written.map(({ x }) => x as number)), findLast(data.x));
  assert.is(findLast(written.map(({ y }) => -y)), findLast(data.y));
});

test('map: the ID is found whatever its values look like, and keeps its spelling', async () => {
  const texts = ['NA', '007', '1.50', 'null', '1e3'];
  const uuid = (row: number) => `${1e7 + row}-aaaa-4bbb-8ccc-0123456789ab`;
  for (const [file, toId] of [
    ['ids.jsonl', (row: number) => `r${row}`],
    ['ids.jsonl', uuid],
    ['ids.csv', (row: number) => `r${row}`],
  ] as const) {
    const records = rows.map(({ embedding: [a, b] }, row) => {
      return { id: toId(row), text: texts[row % 5], a, b };
    });
    const lines = [Object.keys(records[0]!), ...records.map((record) => Object.values(record))];
    write(file, file === 'ids.csv' ? toLines(lines) : toJsonLines(records));
    const { columns } = await map(`@${file} --out @o.csv`);
    assert.equal(columns, { vector: 'a, b', text: 'text', id: 'id', colorBy: [] });
    const written = read('o.csv').trimEnd().split('\n');
    assert.equal(
      written.map((line) => line.split(',').slice(0, 2)),
      lines.map((cells) => cells.slice(0, 2)),
    );
  }
});

test('map: a vector of another length, or with a gap, is refused with its line', async () => {
  const good = upTo(20).map((row) => [Math.sin(row), Math.cos(row), row / 7]);
  const integers = [
    [1, 2, 3],
    [1, 2],
    [3, 2, 1],
  ];
  for (const [vectors, options, message] of [
    [
      good.with(9, [1, 2]),
      '',
      /:10:1: column "v": .*same length.*remove the row.*no number at v\.2/,
    ],
    [good.with(3, [1, NaN, 2]), '', /:4:1: .*no number at v\.1/],
    [good.with(9, [1, 2, 3, 4]), '', /:10:1: .*found a number at v\.3/],
    [integers, '', /:2:1: column "v": .*same length.*length 2 instead of 3/],
    [integers, '--vector v', /:2:1: .*length 2 instead of 3/],
  ] as const) {
    write('bad.jsonl', toJsonLines(vectors.map((v) => ({ v }))));
    assert.match(await captureRefusal(() => map(`@bad.jsonl ${options}`.trim())), message);
  }
});

test('map: copies, zero vectors and very few rows give a map', async () => {
  const zeros = upTo(10).map(() => ({ v: upTo(8).fill(0) }));
  const copies = upTo(40).map((row) => ({ v: rows[row % 2]!.embedding }));
  for (const records of [[...copies, ...zeros], copies.slice(0, 3)]) {
    write('odd.jsonl', toJsonLines(records));
    const { data } = await map('@odd.jsonl');
    assert.is([...data.x, ...data.y].filter(Number.isFinite).length, 2 * records.length);
  }
});

test('map: bad input is refused with its place, and leaves no file', async () => {
  const short = { ...rows[0], embedding: [1, 2] };
  write('ragged.jsonl', toJsonLines([...rows, short]));
  write('one.jsonl', toJsonLines(rows.slice(0, 1)));
  write('words.csv', 'name,size\na,1\nb,5\nc,2\n');
  const before = readdirSync(folder);
  for (const [line, message] of Object.entries({
    '@ragged.jsonl': /ERR_DATA.*ragged\.jsonl:121:1: .*same length.*no number at embedding\.2/,
    '@one.jsonl': /ERR_DATA.*at least 2 rows/,
    '@words.csv': /ERR_DATA.*must have vectors.*found only column "size"/,
    '@a.csv --vector shelf': /ERR_CONFIG.*--vector must name a list of numbers.*"shelf"/,
    '@a.csv --color-by shelve': /ERR_CONFIG.*--color-by .*did you mean shelf/,
    '@a.csv --keep nothing': /--keep must name columns/,
  })) {
    const run = () => runLine(folder, `map ${line} --page @no.html --out @no.csv`);
    assert.match(await captureRefusal(run), message);
  }
  assert.equal(readdirSync(folder), before);
});

test('map: the command prints its clusters, and a seed gives one map on any threads', async () => {
  const run = (line: string) => perpetuum(`map a.jsonl ${line}`.split(' '), folder);
  const text = await run('--threads 1 --out 1.csv --show 2');
  assert.match(text.out, /^3 clusters of at least \d+ rows; 0 rows \(0\.0%\) in no cluster\n/);
  assert.match(text.out, /\n +1 +40 +=note \d+ .* subject 1\n {2}and 1 more: --show 3\n/);
  assert.match(text.out, 'page: open map.html in a browser; it contains the text of the rows\n');
  const json = await run('--threads 2 --out 2.csv --json');
  const events = json.out.trimEnd().split('\n').slice(-4);
  assert.equal(
    events.map((line) => JSON.parse(line)).map(({ event, rows: size }) => [event, size]),
    [...[60, 40, 20].map((size) => ['cluster', size]), ['done', 120]],
  );
  assert.is(read('2.csv'), read('1.csv'));
});

test.run();
