// Whatever is opened, only code runs that the call names: not a module that a model, checkpoint, log or recording names.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { forgetStoredCode } from '../../src/base/program-path.ts';
import { clone, close, convert, load, toBytes, train, XGBRegressor } from '../../src/index.ts';
import { extractDefaults, type Identity } from '../../src/jobs/checkpoint/identity.ts';
import { listAliases } from '../../src/models/core/options/aliases.ts';
import { camelCase } from '../../src/models/core/options/options.ts';
import { perpetuum, withFolder } from '../helpers/command.ts';
import { prepareRouteFolder } from '../helpers/output-routes.ts';
import { trainable } from '../helpers/registry.ts';

/** A module that leaves a file behind when it is imported. */
const tracing = (code: string) =>
  `(await import('node:fs')).writeFileSync(new URL('ran', import.meta.url), '');\n${code}`;

const objective = `export function objective({ labels: y, scores, gradients, hessians }) {
  for (let i = 0; i < y.length; i++) [gradients[i], hessians[i]] = [scores[i] - y[i], 1];
}`;

function createFolder(folder: string) {
  prepareRouteFolder(folder);
  const at = (name: string) => join(folder, name);
  fs.writeFileSync(at('own.mjs'), tracing(fs.readFileSync(at('program.mjs'), 'utf8')));
  fs.writeFileSync(at('loss.mjs'), tracing(objective));
  const run = (line: string) => perpetuum(line.split(' '), folder);
  const hasRun = () => {
    const exists = fs.existsSync(at('ran'));
    fs.rmSync(at('ran'), { force: true });
    return exists;
  };
  return {
    at,
    async succeed(line: string) {
      const { code, err } = await run(line);
      assert.is(code, 0, err);
      assert.ok(hasRun(), line);
    },
    /** `use`: a command line, or a call. */
    async refuse(use: string | (() => Promise<unknown>), remedy: string | RegExp) {
      const said =
        typeof use === 'string' ? (await run(use)).err : await use().then(() => '', String);
      assert.not.ok(hasRun(), String(use));
      assert.match(said, remedy, `${String(use)}: ${said}`);
    },
  };
}

const data = 'table.csv --label amount --max-iter 2 --threads 1';

test('named code: a custom algorithm', () =>
  withFolder(async (folder) => {
    const { at, succeed, refuse } = createFolder(folder);
    await succeed(`train ./own.mjs ${data} --out model --log log --record recording`);
    for (const line of ['predict', 'evaluate', 'explain'].map((name) => `${name} model table.csv`))
      await refuse(line, '--program FILE');
    for (const line of ['recommend model --user 1', 'topics model'])
      await refuse(line, '--program FILE');
    for (const line of ['rerun log', 'replay recording', 'rerun log --program loss.mjs'])
      await refuse(line, /add --program \S*own\.mjs/);
    const job = { data: at('table.csv'), threads: 1, label: 'amount' };
    await refuse(() => load(at('model')), 'load(…, program)');
    await refuse(() => convert(at('model'), at('model.onnx')), 'custom algorithm');
    await refuse(() => train({ ...job, model: 'lasso', warmStart: at('model') }), 'got own');
    await refuse(() => train({ ...job, model: 'auto', settings: at('model') }), /use \S*own\.mjs/);
    for (const line of ['predict model table.csv', 'rerun log', 'replay recording'])
      await succeed(`${line} --program own.mjs`);
  }));

test('named code: a custom objective', () =>
  withFolder(async (folder) => {
    const { at, succeed, refuse } = createFolder(folder);
    await succeed(`train boosting ${data} --objective ./loss.mjs --out model --log log`);
    const again = /does not store its custom objective: pass it again/;
    await refuse('train boosting table.csv --settings model', again);
    await refuse('rerun log', /add --program \S*loss\.mjs/);
    await refuse('predict model table.csv --program loss.mjs', 'remove --program');
    const rows = Array.from({ length: 40 }, (_, age) => ({
      age,
      plan: 'plus',
      notes: 'a',
      late: 'no',
      amount: age,
    }));
    for (const model of [
      await load(at('model')),
      await load(await toBytes(await load(at('model')))),
    ]) {
      await refuse(
        () => new XGBRegressor({ settings: model, threads: 1 }).fit(rows, 'amount'),
        again,
      );
      await refuse(() => (clone(model) as unknown as XGBRegressor).fit(rows, 'amount'), again);
    }
    await succeed('train boosting table.csv --settings model --objective ./loss.mjs');
  }));

test("named code: a log's ssh command", () =>
  withFolder(async (folder) => {
    const { at, refuse } = createFolder(folder);
    await train({
      model: 'lasso',
      data: at('table.csv'),
      label: 'amount',
      log: at('log'),
    });
    const { checksum: _, ...card } = JSON.parse(fs.readFileSync(at('log/run.json'), 'utf8'));
    const launch = { hosts: { kind: 'local', size: 1 }, ssh: 'node loss.mjs' };
    fs.writeFileSync(at('log/run.json'), JSON.stringify({ ...card, launch }));
    await refuse('rerun log', "add --ssh 'node loss.mjs'");
  }));

test('named code: a checkpoint passes no module on as a default', () => {
  const job = { model: 'boosting', options: { loss: '/x/loss.mjs' } };
  assert.equal(extractDefaults({ job, given: [] } as unknown as Identity), { loss: 'custom' });
});

test('named code: every name of every option that takes code is known', () => {
  const names = trainable.flatMap(({ options }) => {
    const taking = options.filter(({ form }) => form === 'code');
    return [...taking, ...listAliases(taking)].flatMap(({ name }) => [name, camelCase(name)]);
  });
  assert.ok(names.includes('objective'));
  for (const name of names) {
    const store = (path: string) =>
      [path, [path], { value: path }].map((value) => ({ [name]: value }));
    assert.equal(forgetStoredCode(store('a.mjs')), store('custom'), name);
    assert.equal(forgetStoredCode({ [name]: { code: 'a' } }), { [name]: { code: 'custom' } });
  }
  assert.equal(forgetStoredCode({ label: 'node.js', loss: 'huber' }), {
    label: 'node.js',
    loss: 'huber',
  });
});

test.after(() => close());
test.run();
