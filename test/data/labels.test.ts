// The label of a table: which column it is, and labels that are written in several ways.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { loadPlainCorpus } from '../helpers/corpus.ts';

const host = startHost(1);
test.after(() => host.close());

const read = (text: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host, [put(host, text)], options);

test('loaded data records the label column and whether it was inferred', async () => {
  const text = 'a,b,c\n1,2.5,x\n2,3.5,y\n';
  const last = { name: 'c', at: 2, isGuessed: true, labels: 'class' };
  assert.equal((await read(text)).label, last);
  const named = { name: 'b', at: 1, isGuessed: false, labels: 'number' };
  assert.equal((await read(text, { label: 'b', labels: 'number' })).label, named);
  assert.is((await read(text, { labels: 'none' })).label, undefined);
  assert.equal((await read('1,2\n3,4\n')).label, { ...last, name: '', at: 1 });
});

test('time targets are converted to hours', async () => {
  const times = await read('a,took\n1,1:30:00\n2,2:15:00\n3,0:45:00\n', { labels: 'number' });
  assert.is(times.label?.unit, 'hours');
  const found = times.data.map(({ label }) => label);
  assert.equal(found, [1.5, 2.25, 0.75]);
});

const churn = 'calls,churn\n1,No\n2,no\n3,YES\n4,yes\n5,Yes\n6,no\n';

test('labels that differ only in case raise a warning that names the option', async () => {
  assert.equal((await read(churn)).classes, ['no', 'yes']);
  const got = await read('a,y\n1,Ham\n2,ham\n3,SPAM\n4,Spam\n5,spam\n6,ham\n');
  assert.is(got.classes.length, 5);
  const said = got.warnings.join('\n');
  assert.match(said, '"Ham", "ham" and "SPAM", "Spam", "spam"');
  assert.match(said, '--ignore-case makes them 2');
  assert.is((await read('a,y\n1,no\n2,yes\n')).warnings.join(), '');
});

test('labels can be merged case-insensitively, also at prediction time', async () => {
  const train = await read(churn, { table: { ignoreCase: true } });
  assert.equal(train.classes, ['no', 'yes']);
  assert.equal(train.warnings, []);
  assert.equal(
    train.data.map(({ label }) => label),
    ['no', 'no', 'yes', 'yes', 'yes', 'no'],
  );
  const later = await read('calls,churn\n1,NO\n2,yeS\n', { like: train });
  assert.equal(
    later.data.map(({ label }) => label),
    ['no', 'yes'],
  );
  assert.equal(later.warnings, []);
});

test('one-letter labels such as Y can be merged with the full word', async () => {
  const short = 'calls,churn\n1,No\n2,N\n3,Y\n4,yes\n5,no\n6,yes\n';
  assert.equal((await read(short)).classes, ['no', 'yes']);
  const sexes = await read('a,y\n1,male\n2,M\n3,F\n4,female\n5,male\n6,F\n');
  assert.match(sexes.warnings.join(), /case and abbreviation .*makes them 2/);
  const train = await read(short, { table: { ignoreCase: true } });
  assert.equal(train.classes, ['no', 'yes']);
  const later = await read('calls,churn\n1,Y\n2,n\n', { like: train });
  assert.equal(
    later.data.map(({ label }) => label),
    ['yes', 'no'],
  );
  const capitals = 'calls,churn\n1,NO\n2,n\n3,YES\n4,y\n';
  const joined = await read(capitals, { table: { ignoreCase: true } });
  assert.equal((await read(capitals, { like: joined })).data, joined.data);
  assert.equal((await read('calls,churn\n1,No\n', { like: joined })).data[0]?.label, 'n');
  const letters = await read('a,y\n1,n\n2,north\n3,no\n4,nein\n');
  assert.equal(letters.warnings, [], 'n may be several words');
});

test('near-duplicate labels raise a warning in tables and corpora', async () => {
  assert.match((await read('a,y\n1,ok\n2,ok.\n3,bad\n')).warnings.join(), '"ok", "ok."');
  const path = put(host, 'text,label\nriver boat,tech\nriver boat,TECH\nriver boat,food\n');
  const { warnings } = await loadPlainCorpus(host, [path], { label: 'label' });
  assert.match(warnings.join(), /"TECH", "tech".*write them alike/);
});

test.run();
