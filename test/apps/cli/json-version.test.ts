// `--json` prints only standard field names. interface.test.ts checks that no field is lost.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { upTo } from '../../../src/base/lists.ts';
import { catalogue } from '../../../src/models/catalogue.ts';
import { readLog } from '../../../src/tools/dashboard/read-log.ts';
import { lastEvent, perpetuum } from '../../helpers/command.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-json-'));
test.after(() => rmSync(folder, { recursive: true }));

const writeRows = (name: string, header: string, row: (i: number) => string) =>
  writeFileSync(join(folder, name), `${[header, ...upTo(40).map(row)].join('\n')}\n`);
writeRows('data.csv', 'a,b,y', (i) => `${i % 7},${i % 3 ? 'x' : 'z'},${i % 7 > 3 || i === 1}`);
writeRows('ratings.csv', 'user,item,rating', (i) => `u${i % 7},i${i % 6},${1 + (i % 4)}`);
writeRows('texts.txt', 'sea cake', (i) => (i % 2 ? 'sea sail wind' : 'cake oven flour'));

/** Stored and former names that are not the standard name of another field. */
const former = new Set(
  `adds apart asked at because cell cells centre chosen commonest confusion curve depth doubts facts found guess
  heldOutLoss largest learnt learntFrom least like lost measure mistakes names near own parts pass passes place plain
  quality right said says seed shuffled space spread tolerance tried turnedDown unknown unseen waited wanted was`.split(
    /\s+/,
  ),
);

const sgd = 'train mlr data.csv --solver sgd --max-iter 2';
/** Each command, and some keys that it prints. Later commands read the files of earlier ones. */
const commands: readonly (readonly [line: string, keys: string])[] = [
  ['inspect data.csv', 'min mostFrequent metadata warnings'],
  [
    'train random-forest data.csv --n-estimators 2 --search max-depth=1,2 --test data.csv --out forest --log log',
    'test training baseline bestParams cvResults max-depth nIter randomState iteration',
  ],
  ['evaluate forest data.csv', 'confusionMatrix support predicted truePositives'],
  ['explain forest data.csv --row 1', 'importanceMean importanceStd baseValue shapValues nSamples'],
  ['diff log log', 'settings results'],
  ['status', 'runs'],
  ['train mf ratings.csv --n-components 2 --max-iter 1 --out mf', 'tol'],
  ['recommend mf --item i1', 'rank similarTo'],
  ['train lda texts.txt --n-components 2 --max-iter 1 --out lda', 'maxIter'],
  ['topics lda', 'nearest'],
  [`simulate --hosts 2 --only bsp -- ${sgd}`, 'waitFraction epochs randomState'],
  [`launch --local 2 -- ${sgd} --threads 1`, 'training iteration'],
];

for (const [line, expected] of commands) {
  test(`--json has only standard keys: ${line}`, async () => {
    const { code, out, err } = await perpetuum([...line.split(' '), '--json'], folder);
    assert.is(code, 0, err);
    const keys = Array.from(out.matchAll(/"([\w-]+)":/g), ([, key]) => key!);
    assert.equal(
      keys.filter((key) => former.has(key)),
      [],
    );
    assert.equal(
      expected.split(' ').filter((key) => !keys.includes(key)),
      [],
    );
  });
}

test('logs and saved models keep their stored names', async () => {
  const log = readFileSync(join(folder, 'log/events.jsonl'), 'utf8');
  for (const text of ['"unseen":', '"guess":', '"params":{"depth":']) assert.match(log, text);
  assert.not.match(log, /"(activity|baseline|nIter|max-depth)":/);
  assert.match(readFileSync(join(folder, 'forest/model.json'), 'utf8'), '"unseen":');
  const end = (await readLog(join(folder, 'log'))).at(-1);
  assert.ok(end?.kind === 'end' && end.done?.test?.report?.baseline && end.done.nIter === 2);
});

test('recommend --as jsonl has the names of the columns, unless --json is given', async () => {
  const listKeys = async (more: string) => {
    const line = `recommend mf --item i1 --top 1 --as jsonl${more}`;
    return Object.keys(lastEvent(await perpetuum(line.split(' '), folder))).join(' ');
  };
  assert.is(await listKeys(''), 'like place item score');
  assert.is(await listKeys(' --json'), 'similarTo rank item score');
});

test('another version than 2 is reported as a JSON error', async () => {
  const { code, message } = lastEvent(await perpetuum(['status', '--json-version=1']));
  assert.is(code, 'ERR_CONFIG');
  assert.match(String(message), '--json-version must be 2, got "1"\nwrite --json');
});

test('--json-version 2 is --json, wherever it stands', () => {
  const describe = (line: string) =>
    JSON.stringify(parseCommandLine(line.split(' '), catalogue), (key, value: unknown) =>
      key === 'line' ? undefined : value,
    );
  for (const line of [
    'train mlr a @',
    'train @ mlr a',
    'simulate @ train mlr a',
    'launch --local 2 -- train mlr a @',
    'recommend m --all-users @',
    'inspect a @',
    'diff a @ b',
    'profile kernels @',
  ])
    for (const flag of ['--json-version 2', '--json-version=2', '--json --json-version 2'])
      assert.is(describe(line.replace('@', flag)), describe(line.replace('@', '--json')), line);
});

test("a custom program's own --json-version takes precedence", () => {
  const options = [{ name: 'json-version', type: 'text', default: undefined, help: '' } as const];
  const program = { name: './own.js', summary: '', defaultMaxIter: 1, options };
  const request = parseCommandLine(['train', './own.js', 'a', '--json-version', '2'], [program]);
  assert.ok(request.kind === 'job');
  assert.is(request.view.json, false);
});

test.run();
