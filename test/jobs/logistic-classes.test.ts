// `train logistic` on more than two classes trains mlr, as LogisticRegression does, with every feature of a training.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { load, LogisticRegression, readTable, train } from '../../src/index.ts';
import { lastEvent, perpetuum } from '../helpers/command.ts';
import { runCommandHere } from '../helpers/command-in-process.ts';

// Each command in this process adds a listener.
process.setMaxListeners(0);

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-logistic-'));
test.after(() => rmSync(folder, { recursive: true }));
const at = (name: string) => join(folder, name);

const rows = upTo(150).map((i) => {
  const [a, b, c] = [Math.sin(i), Math.cos(3 * i), Math.sin(7 * i)];
  const score = a + b + c / 2;
  const many = score < -0.5 ? 'low' : score < 0.5 ? 'mid' : 'top';
  return [...[a, b, c, c / 2, 0].map((x) => x.toFixed(3)), score > 0 ? 'yes' : 'no', many].join();
});
const data = at('data.csv');
writeFileSync(data, ['a,b,m1,m2,m3,two,many', ...rows, ''].join('\n'));

let runs = 0;
const spell = (model: string, line: string) => [
  ...['train', model, data, '--json', '--threads', '1', '--out', at(`out${runs++}`)],
  ...line.replaceAll('@', `${folder}/`).split(' '),
];
const run = (model: string, line: string) => runCommandHere(spell(model, line));

async function trainModel(model: string, line: string) {
  const result = await run(model, line);
  assert.is(result.code, 0, `${line}: ${result.out}${result.err}`);
  const card = readFileSync(at(`out${runs - 1}/model.json`), 'utf8');
  return { ...lastEvent(result), saved: JSON.parse(card), path: at(`out${runs - 1}`) };
}

const many = '--label many --columns a,b';
const two = '--label two --columns a,b';

test('the model, its options and its settings are those of mlr', async () => {
  const { path: saved } = await trainModel('logistic', `${many} --C 3`);
  for (const line of [
    many,
    `${many} --l1-ratio 0.5 --C 2 --class-weight balanced --no-fit-intercept`,
    `${many} --l1-ratio 0 --no-standardize --cross-validate 3`,
    `${many} --search C=0.1,10`,
    `${many} --warm-start ${saved}`,
    `--settings ${saved}`,
    '--label two,many --columns a,b',
    '--label many --drop two --base-margin m1,m2,m3',
  ]) {
    const [own, expected] = [await trainModel('logistic', line), await trainModel('mlr', line)];
    assert.ok(expected.modelHash);
    const describe = ({ model, modelHash, settings, test: scores, saved: card }) => [
      [model, card.model, modelHash, scores?.report],
      [card.options, settings],
    ];
    assert.equal(describe(own), describe(expected), line);
  }
  assert.is((await trainModel('logistic', two)).saved.model, 'logistic');
});

test('train() gives the model of LogisticRegression', async () => {
  const common = { tol: 1e-6, threads: 1, table: { columns: ['a', 'b'] } };
  await train({
    model: 'logistic',
    data,
    label: 'many',
    out: at('api'),
    options: { C: 2 },
    ...common,
  });
  const frame = await readTable(data);
  const fitted = await new LogisticRegression({ C: 2, ...common }).fit(frame, 'many');
  assert.is(fitted.coef.length, 3);
  assert.equal((await load(at('api'))).coef, fitted.coef);
  const update = new LogisticRegression({ warmStart: fitted, positiveWeight: 2, threads: 1 });
  assert.match(await update.fit(frame, 'many').catch(String), /positiveWeight needs two classes/);
});

test('an option of the binary solver is refused, and a saved model keeps its kind', async () => {
  const [binary, softmax] = [await trainModel('logistic', two), await trainModel('mlr', two)];
  const cases = [
    ...['path 3', 'lambda-ratio 0.1', 'positive-weight 1', 'updates independent'].map((option) => [
      `${many} --${option}`,
      `--${option.split(' ')[0]} needs two classes and the binary solver, but the labels have 3`,
    ]),
    [`${two} --warm-start ${softmax.path} --path 3`, 'but the saved model is mlr'],
    [`${many} --warm-start ${binary.path}`, 'cannot add classes'],
  ];
  for (const [line, message] of cases) {
    const { code, out, err } = await run('logistic', line);
    assert.is.not(code, 0, line);
    assert.match(out + err, message, out + err);
  }
  assert.is((await trainModel('logistic', `${two} --warm-start ${softmax.path}`)).model, 'mlr');
  assert.is((await trainModel('auto', `--settings ${binary.path}`)).model, 'logistic');
});

test('two hosts train the same model, and a stopped run resumes to it', async () => {
  const line = `${many} --C 100 --tol 1e-9 --partitions 2`;
  const { modelHash } = await trainModel('mlr', line);
  const hosts = await perpetuum(
    ['launch', '--local', '2', '--', ...spell('logistic', line)],
    folder,
  );
  assert.is(lastEvent(hosts)['modelHash'], modelHash, hosts.out + hosts.err);
  const words = spell('logistic', `${line} --checkpoint @state`);
  const stopped = await runCommandHere(words, 'SIGTERM');
  assert.ok(lastEvent(stopped)['stoppedEarly'], stopped.out + stopped.err);
  const resumed = await runCommandHere(words);
  assert.match(resumed.out + resumed.err, /resum/i);
  assert.is(lastEvent(resumed)['modelHash'], modelHash, resumed.out + resumed.err);
});

test.run();
