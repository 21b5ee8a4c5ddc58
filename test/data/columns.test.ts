// Duplicate and unnamed columns, in options and at prediction time.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  captureLoadError,
  put,
  loadPlainSamples,
  startHost,
  type PlainLoad,
} from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(1);
test.after(() => host.close());

const read = (text: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host, [put(host, text)], options);
const refusal = (text: string, options: SamplesOptions) =>
  captureLoadError(host, () => read(text, options));
const listValues = (got: PlainLoad) => got.data.map(({ values }) => values);

const scores = 'score,group,score,final\n1,q,0.5,a\n2,r,0.25,b\n3,q,0.125,a\n';

test('duplicate column names are matched in order at prediction time', async () => {
  const train = await read(scores);
  assert.equal(train.columnNames, ['score', 'group=q', 'group=r', 'score.1']);
  assert.match(train.warnings.join(), /2 columns are named "score".*score\.1/);
  const rows = [
    [1, 1, 0, 0.5],
    [2, 0, 1, 0.25],
    [3, 1, 0, 0.125],
  ];
  assert.equal(listValues(train), rows);
  const same = await read(scores, { like: train });
  assert.equal(listValues(same), rows);
  assert.equal(same.warnings, []);
  const moved = await read('final,score,score,group\na,1,0.5,q\nb,2,0.25,r\n', { like: train });
  assert.equal(listValues(moved), rows.slice(0, 2));
  assert.match(moved.warnings.join(), /are in a different order.*named "score"/);
  const renamed = await read('group,score.1,score\nq,0.5,1\n', { like: train });
  assert.equal(listValues(renamed), rows.slice(0, 1), 'as pandas writes them');
});

test('a file that lacks one of two same-named columns is rejected', async () => {
  const train = await read(scores);
  const { code, message } = await refusal('score,group,final\n1,q,a\n', { like: train });
  assert.is(code, 'ERR_DATA');
  assert.match(message, /2 columns named "score", this file has 1/);
});

test('the label may share its name with a feature and be absent at prediction time', async () => {
  const train = await read('score,a,score\n1,5,x\n2,6,y\n1,7,x\n');
  assert.equal(train.classes, ['x', 'y']);
  const bare = await read('score,a\n2,6\n', { like: train });
  assert.equal(listValues(bare), [[2, 6]]);
  assert.match(bare.warnings.join(), /this file has 1/);
  const first = await read('score,a,score\nx,5,1\ny,6,2\nx,7,1\n', { label: '0' });
  assert.equal(first.classes, ['x', 'y']);
  assert.equal(listValues(await read('a,score\n6,2\n', { like: first })), [[6, 2]]);
});

test('unnamed columns are matched by order', async () => {
  const text = 'depth,,,flow\n1,0.5,7.5,a\n2,0.25,9.5,b\n3,0.5,8.5,a\n';
  const train = await read(text);
  const rows = [
    [1, 0.5, 7.5],
    [2, 0.25, 9.5],
    [3, 0.5, 8.5],
  ];
  assert.equal(listValues(train), rows);
  assert.equal(listValues(await read(text, { like: train })), rows);
  const { code, message } = await refusal('depth,,flow\n1,0.5,a\n', { like: train });
  assert.is(code, 'ERR_DATA');
  assert.match(message, /2 columns without a name, this file has 1/);
});

test('a name selects all duplicate columns, and an index selects one as the label', async () => {
  const table = { drop: ['score'] };
  assert.equal((await read(scores, { table })).columnNames, ['group=q', 'group=r']);
  const one = await read(scores, { table: { drop: ['score.1'] } });
  assert.equal(one.columnNames, ['score', 'group=q', 'group=r']);
  const { code, message } = await refusal(scores, { label: 'score' });
  assert.is(code, 'ERR_CONFIG');
  assert.match(message, /2 columns are named "score"[^]*--label 0, --label 2/);
  const numbers = 'x,x,y\n1,2,3\n4,5,6\n';
  assert.is((await refusal(numbers, { label: 'x' })).code, 'ERR_CONFIG', 'plain numbers, too');
  assert.equal(
    (await read(scores, { label: '2', labels: 'number' })).schema?.label?.name,
    'score.1',
  );
});

test('a model saved with duplicate feature names matches them in order', async () => {
  const train = await read('x,y,x,z\n1,2,3,a\n4,5,6,b\n');
  const schema = train.schema;
  assert.ok(schema);
  const old = {
    ...schema,
    features: schema.features.map(({ heading, ...feature }) => {
      return heading === undefined ? feature : { ...feature, name: heading };
    }),
  };
  assert.equal(
    old.features.map(({ name }) => name),
    ['x', 'y', 'x'],
  );
  const again = await read('x,y,x\n7,8,9\n', { like: { ...train, schema: old } });
  assert.equal(listValues(again), [[7, 8, 9]]);
});

test.run();
