// examples/service.js answers requests. Its parts are tested, too: the JSON Schema of a model's rows, and cells that
// the training data did not have.
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  jsonSchemaOf,
  Lasso,
  LogisticRegression,
  RandomForestClassifier,
  outOfRangeFeatures,
} from '../../../src/index.ts';
import { freePort, packageFolder, startScript } from '../../helpers/command.ts';
import { readPages } from '../../helpers/manual.ts';
import { requirePackage } from '../../helpers/packages.ts';
import { answerTo } from '../../helpers/transcript.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-service-'));
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true });
});
test.after(() => close());

const people = Array.from({ length: 40 }, (_, i) => ({
  age: 20 + i,
  city: i % 2 === 0 ? 'Oslo' : 'Rome',
  weight: `${50 + (i % 9)} kg`,
  since: `2021-0${1 + (i % 9)}-01`,
  member: i % 3 === 0,
}));
const leaves = people.map(({ age }) => (age > 40 ? 'yes' : 'no'));
const person = people[4]!;

test('the row schema types each column and allows missing values', async () => {
  const model = await new LogisticRegression({ threads: 1 }).fit(people, leaves);
  const { type, required, properties = {} } = jsonSchemaOf(model);
  assert.equal([type, required], ['object', ['age', 'city', 'weight', 'since', 'member']]);
  assert.equal(properties['age'], { type: ['number', 'null'] });
  assert.equal(properties['city'], { type: ['string', 'null'], examples: ['Oslo', 'Rome'] });
  assert.match(properties['weight']?.description ?? '', 'in kg');
  assert.equal(properties['member']?.type, ['boolean', 'string', 'null']);
});

test('the row schema requires a dotted column as either a flat or a nested key', async () => {
  const rows = people.map(({ age }) => ({
    'size.box': age % 5 === 0 ? null : { width: age },
    old: age > 40,
  }));
  const model = await new LogisticRegression({ threads: 1 }).fit(rows, 'old');
  const names = ['size.box.width', 'size.box', 'size'];
  const either = names.map((own) => ({ type: 'object', required: [own] }));
  const { required, allOf } = jsonSchemaOf(model);
  assert.equal([required, allOf], [[], [{ type: 'object', anyOf: either }]]);
});

test('a model trained on arrays has an array schema', async () => {
  const rows = people.map(({ age }) => [age, age % 7]);
  const model = await new Lasso({ threads: 1, alpha: 0.1 }).fit(
    rows,
    people.map(({ age }) => age),
  );
  const items = { type: 'number' };
  assert.equal(jsonSchemaOf(model), { type: 'array', items, minItems: 2, maxItems: 2 });
  assert.equal(
    [outOfRangeFeatures(model, [30, 3]), outOfRangeFeatures(model, [30, 9])],
    [[], ['1']],
  );
  assert.throws(() => jsonSchemaOf({}), /the model must be a tabular model returned by/);
});

for (const [name, fit] of Object.entries({
  logistic: () => new LogisticRegression({ threads: 1 }).fit(people, leaves),
  'random-forest': () =>
    new RandomForestClassifier({ threads: 1, nEstimators: 5 }).fit(people, leaves),
})) {
  test(`outOfRangeFeatures flags values outside the training data (${name})`, async () => {
    const model = await fit();
    for (const [i, row] of people.entries())
      assert.equal(outOfRangeFeatures(model, row), [], `row ${i}`);
    const odd = { ...person, age: 99, city: 'Lima', weight: '3 kg', since: '2031-01-01' };
    assert.equal(outOfRangeFeatures(model, odd), ['age', 'city', 'weight', 'since']);
    assert.equal(outOfRangeFeatures(model, { ...person, age: null, city: null, weight: null }), []);
  });
}

test('outOfRangeFeatures ignores the sample weight column', async () => {
  const weighed = people.map((row, i) => ({ ...row, times: 1 + (i % 3) }));
  const model = await new LogisticRegression({ threads: 1, sampleWeight: 'times' }).fit(
    weighed,
    leaves,
  );
  assert.equal(outOfRangeFeatures(model, weighed[4]!), []);
});

type Answer = { readonly statusCode: number; readonly body: string; json(): unknown };
type Service = {
  readonly app: {
    inject(request: { method: 'GET' | 'POST'; url: string; payload?: object }): Promise<Answer>;
    close(): Promise<void>;
  };
  reload(): Promise<void>;
};

test.before(() => {
  process.chdir(folder);
  cpSync(join(packageFolder, 'examples/service.js'), 'examples/service.js');
  cpSync(join(packageFolder, 'examples/data/customers.csv'), 'examples/data/customers.csv');
  mkdirSync('node_modules');
  symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
  const fastify = dirname(requirePackage.resolve('fastify/package.json'));
  symlinkSync(fastify, join(folder, 'node_modules/fastify'), 'junction');
  writeFileSync('package.json', '{ "type": "module" }');
});

const train = 'perpetuum train logistic examples/data/customers.csv --label churned --out churn';

test('docs/guide/deployment.md: requests get the documented responses', async () => {
  const { text } = readPages().find(({ path }) => path === 'docs/guide/deployment.md')!;
  assert.match(text, `\n${train}\n`);
  assert.match(text, '\nnode examples/service.js churn\n');
  await answerTo(`$ ${train}`);
  const port = await freePort();
  process.env['PORT'] = String(port);
  const { child, ended, waitForText } = startScript('examples/service.js', ['churn'], folder);
  delete process.env['PORT'];
  await waitForText('listening');
  const asked = [...text.matchAll(/^\$ curl localhost:3000(\S+) --json '(.*)'\n(.*)$/gm)];
  assert.is(asked.length, 2);
  const headers = { 'content-type': 'application/json' };
  for (const [, path = '', body = '', answer] of asked) {
    const found = await fetch(`http://localhost:${port}${path}`, { method: 'POST', headers, body });
    assert.is(await found.text(), answer);
  }
  child.kill('SIGTERM');
  assert.is((await ended).code, process.platform === 'win32' ? null : 0);
});

test('examples/service.js serves predictions, explanations and metrics, and reloads its model', async () => {
  await answerTo(`$ ${train}`);
  const service = pathToFileURL(join(folder, 'examples/service.js')).href;
  const { openService } = (await import(service)) as {
    openService(folder: string): Promise<Service>;
  };
  const { app, reload } = await openService('churn');
  const postPredict = (payload: object) => app.inject({ method: 'POST', url: '/predict', payload });
  const get = (url: string) => app.inject({ method: 'GET', url });
  const customer = { plan: 'free', months: 2, tickets: 3, last_login_days: 40 };
  const { probabilities, reasons, ...answer } = (await postPredict(customer)).json() as {
    readonly probabilities: Readonly<Record<string, number>>;
    readonly reasons: Readonly<Record<string, number>>;
  };
  assert.equal(answer, { prediction: 'yes' });
  assert.ok(Math.abs(probabilities['no']! + probabilities['yes']! - 1) < 0.002);
  const [first, second] = Object.entries(reasons);
  assert.is(first?.[0], 'last_login_days');
  assert.ok(first![1] > second![1] && first![1] < probabilities['yes']!);
  // 0 would be another prediction than a missing cell.
  const missing = await postPredict({ ...customer, last_login_days: null });
  assert.is(missing.statusCode, 200);
  const wrong = await postPredict({ plan: 'free' });
  assert.is(wrong.statusCode, 400);
  assert.match(wrong.body, "must have required property 'months'");
  assert.is((await postPredict({ ...customer, months: 4000 })).statusCode, 200);
  assert.equal((await get('/health')).json(), { status: 'ok' });
  const metrics = (await get('/metrics')).body;
  assert.match(metrics, /^perpetuum_predictions_total 3$/m);
  assert.match(metrics, /^perpetuum_rejected_total 1$/m);
  assert.match(metrics, /^perpetuum_out_of_range_total\{column="months"\} 1$/m);
  assert.match((await get('/openapi.json')).body, '"last_login_days":{"type":["number","null"]}');
  await answerTo(
    '$ perpetuum train boosting examples/data/customers.csv --label churned --out churn',
  );
  await reload();
  assert.is((await postPredict(customer)).statusCode, 200);
  await answerTo('$ perpetuum train svm examples/data/customers.csv --label churned --out churn');
  await reload();
  assert.equal((await postPredict(customer)).json(), { prediction: 'yes' });
  await answerTo(
    '$ perpetuum train logistic examples/data/customers.csv --label churned --drop plan --out churn',
  );
  const refused = await reload().then(() => 'loaded', String);
  assert.match(refused, 'the new model has other columns');
  await app.close();
});

test.run();
