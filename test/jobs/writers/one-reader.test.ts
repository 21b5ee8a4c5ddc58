// --keep finds its cells as the load finds the features: in parts of any header and encoding, on any number of hosts.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { tableFromIPC } from '@uwdata/flechette';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { listFormatTasks } from '../../../src/jobs/predict/predictions.ts';
import { runInProcess } from '../../helpers/jobs-in-process.ts';
import { useIdentityModel } from '../../helpers/kept-columns.ts';
import { readParts } from '../../helpers/part-folders.ts';

const folder = useIdentityModel();
const run = (line: string, hosts?: number) =>
  runInProcess(line.replaceAll('./', `${folder}/`).split(' '), hosts);
const readLines = (name: string) => readFileSync(join(folder, name), 'utf8').trimEnd().split('\n');
let tables = 0;

function writeParts(parts: readonly (string | Uint8Array)[]): string {
  const name = `./table${tables++}`;
  mkdirSync(join(folder, name));
  parts.forEach((part, i) => writeFileSync(join(folder, name, `part-${i}.csv`), part));
  return name;
}

/** The rows of the output, with their predictions rounded: the model `m` predicts x. */
async function predict(line: string, hosts?: number) {
  const { warnings } = await run(`predict ${line} --out ./out/`, hosts);
  const lines = readParts(join(folder, 'out')).trimEnd().split('\n').slice(1);
  return {
    warnings,
    rows: lines.map((row) => row.replace(/[^,]+$/, (cell) => `${Math.round(Number(cell))}`)),
  };
}

const encoders: Record<string, (text: string) => string | Uint8Array> = {
  plain: (text: string) => text,
  'UTF-16': (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'gzipped Windows-1252': (text: string) => gzipSync(Buffer.from(text, 'latin1')),
};

for (const [name, encode] of Object.entries(encoders)) {
  test(`parts continue the first one's header, also with one row or none (${name})`, async () => {
    const lines = upTo(24).map((i) => `Zoë ${i}, a b;12:30;${i % 7}\n`);
    const parts = ['', 'id;°C;x\n', ...lines.slice(0, 21), '', lines.slice(21).join('')];
    const table = writeParts(parts.map(encode));
    const expected = upTo(24).map((i) => `"Zoë ${i}, a b",12:30,${i % 7}`);
    const encoding = name.endsWith('1252') ? ' --encoding windows-1252' : '';
    for (const hosts of [1, 3])
      assert.equal((await predict(`./m ${table} --keep id,°C${encoding}`, hosts)).rows, expected);
  });
}

test('a part with another header is not taken for rows', async () => {
  const table = writeParts(['id,x\na,1\nb,2\n', 'key,z\nc,3\nd,4\n']);
  assert.match(
    await predict(`./m ${table} --keep id`).then(() => '', String),
    /columns must be those of/,
  );
});

test('names and positions follow reordered, renamed and duplicate columns', async () => {
  const moved = writeParts(['id,x\na,1\nb,2\n', 'X,ID\n3,c\n4,d\n']);
  for (const hosts of [1, 2])
    assert.equal((await predict(`./m ${moved} --keep id,0`, hosts)).rows, [
      'a,a,1',
      'b,b,2',
      'c,c,3',
      'd,d,4',
    ]);
  const twice = writeParts(['id,id,x\r\n a ," b""",1\r\n', ',"",2\r\n']);
  assert.equal((await predict(`./m ${twice} --keep id,id.1`)).rows, ['" a "," b""",1', ',"",2']);
});

test('the encoding applies to all parts, and a part that needs it is named', async () => {
  const parts = ['id,x\nDvo\xf8\xe1k m\xecsto \xc8ern\xfd,1\n', 'Plze\xf2,2\n'.repeat(3)];
  const table = writeParts(parts.map((text) => Buffer.from(text, 'latin1')));
  for (const hosts of [1, 2]) {
    const line = `./m ${table} --keep id`;
    assert.match(
      await predict(line, hosts).then(() => '', String),
      /:[12]: this line is not valid UTF-8/,
    );
    assert.is((await predict(`${line} --encoding windows-1250`, hosts)).rows[1], 'Plzeň,2');
  }
});

test('ratings keep their cells, and recommend warns of escaped ids', async () => {
  const pairs = upTo(40).map((i) => [`-i${i % 5}`, `u:${i % 8}`]);
  for (const delimiter of [',', '::']) {
    const lines = [['item', 'user', 'rating'], ...pairs.map((pair) => [...pair, '3'])].map(
      (cells) => `${cells.join(delimiter)}\n`,
    );
    const table = writeParts([lines.slice(0, 20).join(''), lines.slice(20).join('')]);
    await run(`train mf ${table} --out ./mf`);
    const { rows } = await predict(`./mf ${table} --keep item,user --raw`, 2);
    assert.equal(
      rows,
      pairs.map((pair) => `${pair.join()},3`),
    );
  }
  assert.match(
    (await run('recommend ./mf --user u:1 --as csv --out ./r.csv')).warnings.join(),
    /"-i\d".*--raw/,
  );
});

test('an escaped cell gives one warning, from any host', async () => {
  const table = writeParts([`id,x\n${'-1,1\n'.repeat(20)}-k3,2\n=a,3\n`]);
  const count = async (options: string, hosts?: number) =>
    (await predict(`./m ${table} ${options}`, hosts)).warnings.filter((text) =>
      text.includes('--raw'),
    ).length;
  assert.equal(
    [await count('--keep id', 2), await count('--keep id --raw'), await count('--keep x')],
    [1, 0, 0],
  );
});

test('explain --rows writes kept columns first', async () => {
  const line = `explain ./m ${writeParts(['id,x\n007,1\n', '=a,2\n'])} --rows ./shap.csv --keep id,x`;
  const readStarts = () => readLines('shap.csv').map((row) => row.split(',', 3).join());
  assert.match((await run(line)).warnings.join(), /--raw/);
  assert.equal(readStarts(), ['id,x_input,row', '007,1,1', "'=a,2,2"]);
  await run(`${line} --raw`);
  assert.is(readStarts()[2], '=a,2,2');
});

test('long texts end a batch at outputBatchBytes, and stay beside their predictions', async () => {
  const texts = upTo(1025).map((i) => `r${i}`.padEnd(limits.outputBatchBytes / 1024, '_'));
  const table = writeParts([`body,x\n${texts.map((text, i) => `${text},${i % 7}\n`).join('')}`]);
  await run(`predict ./m ${table} --keep body,x --out ./long.parquet`);
  await run('predict ./m ./long.parquet --keep body --out ./long.arrow');
  const {
    children: [body, predicted],
  } = tableFromIPC(new Uint8Array(readFileSync(join(folder, 'long.arrow'))));
  assert.equal(
    body!.data.map(({ length }) => length),
    [1024, 1],
  );
  assert.ok(
    texts.every(
      (text, i) => body!.at(i) === text && Math.abs(Number(predicted!.at(i)) - (i % 7)) < 0.5,
    ),
  );
});

test('long row ids end a text task at formatTaskBytes', () => {
  const names = { columns: ['id'], readCells: () => ['x'.repeat(limits.formatTaskBytes / 4)] };
  const format = { as: 'jsonl', probabilities: false, raw: false } as const;
  const tasks = listFormatTasks({ kind: 'numbers', values: new Float32Array(5) }, format, names);
  assert.equal(
    Array.from(tasks, ({ rows }) => rows),
    [4, 1],
  );
});

test.run();
