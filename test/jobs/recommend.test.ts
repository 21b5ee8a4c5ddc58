// Ratings by users with names, from the file to their recommendations, on the command line.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, load, MatrixFactorization } from '../../src/index.ts';
import { lastEvent, perpetuum, withFolder } from '../helpers/command.ts';

const escape = '\u001b[31m';

/** `Leser;Buch;Note`: names with umlauts, titles with separators, one with a colour in it. */
function books(): { readonly text: string; readonly rows: readonly (readonly string[])[] } {
  const rows = Array.from({ length: 900 }, (_, k) => {
    // Each pair once: 37 and 1000 have no common factor.
    const cell = (k * 37) % 1000;
    const [u, i] = [cell % 25, Math.floor(cell / 25)];
    const title = i === 0 ? `Red ${escape} book` : `"Band ${i}; zweite Auflage"`;
    return [`Jörg ${u}`, title, `${1 + ((u + i) % 5)},5`];
  });
  return { rows, text: `Leser;Buch;Note\r\n${rows.map((row) => row.join(';')).join('\r\n')}\r\n` };
}

test('train, predict, evaluate and recommend work with string IDs', async () => {
  await withFolder(async (folder) => {
    const { text, rows } = books();
    writeFileSync(join(folder, 'books.csv'), text);
    const run = (line: readonly string[]) => perpetuum(line, folder);
    const trained = await run([
      'train',
      'mf',
      'books.csv',
      '--n-components',
      '4',
      '--out',
      'm',
      '--json',
    ]);
    assert.is(trained.code, 0, trained.err);
    assert.match(trained.err, /900 ratings, 25 users × 40 items \(Leser, Buch, Note\)/);
    const { trainRmse } = lastEvent(trained)['metrics'] as { trainRmse: number };
    const evaluated = lastEvent(await run(['evaluate', 'm', 'books.csv', '--json']));
    const { rmse } = evaluated['metrics'] as { rmse: number };
    assert.ok(Math.abs(rmse / trainRmse - 1) < 1e-6, `${rmse} and ${trainRmse}`);

    writeFileSync(join(folder, 'ask.csv'), 'Buch,Leser\n"Band 3; zweite Auflage",Jörg 2\nX,Y\n');
    const asked = await run(['predict', 'm', 'ask.csv']);
    assert.is(asked.out.trim().split('\n').length, 2, asked.err);
    assert.match(asked.err, /2 pairs/);
    assert.match(asked.err, /1 pairs have a user and 1 an item not in the training set/);

    const words = ['recommend', 'm', '--user', 'Jörg 2', '--top', '40'];
    const listed = await run(words);
    assert.match(listed.out, /^Jörg 2\n {3}1 {2}\d\.\d{3} {2}/);
    assert.not(listed.out.includes(escape), 'no colours of the data');
    assert.ok(listed.out.includes('Red \\u001b[31m book'));
    writeFileSync(join(folder, 'known.csv'), `${text}Summe;;3150,0\r\n`);
    const known = ['--exclude-known', 'known.csv', '--user', 'Zoë', '--json', '--out', 'r.jsonl'];
    const { code, out, err } = await run([...words, ...known]);
    assert.equal([code, out], [0, ''], err);
    assert.match(err, /not in the training set: Zoë/);
    const lines = readFileSync(join(folder, 'r.jsonl'), 'utf8').trimEnd().split('\n');
    const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    const own = events.filter(({ user }) => user === 'Jörg 2').map(({ item }) => item);
    const had = new Set(rows.filter(([user]) => user === 'Jörg 2').map(([, title]) => title));
    assert.is(own.length, 40 - had.size);
    assert.ok(own.every((item) => !had.has(`"${String(item)}"`) && !had.has(String(item))));
    assert.is(events.filter(({ user }) => user === 'Zoë').length, 40);
    const rowCounts = { read: 901, used: 900, skipped: { missingValue: 1 } };
    assert.equal(events.at(-1), { event: 'done', model: 'mf', users: 2, rowCounts });
  });
});

test('recommend accepts a first-release model and rejects other model types', async () => {
  const models = 'test/testdata/releases/1e4a981';
  const { code, out, err } = await perpetuum(['recommend', `${models}/mf/model`, '--user', '5']);
  assert.is(code, 0, err);
  assert.ok(out.split('\n').length > 3, out);
  const other = await perpetuum(['recommend', `${models}/lasso/model`, '--user', '5']);
  assert.equal([other.code, /must contain a mf model, got lasso/.test(other.err)], [2, true]);
});

test('train, evaluate and score report the same ranking metrics', async () => {
  await withFolder(async (folder) => {
    const rows = Array.from({ length: 900 }, (_, k) => {
      const [user, item] = [k % 30, Math.floor(k / 30)];
      const rating = user % 3 === item % 3 ? 5 : 1 + ((user * item) % 3);
      return { user: `u${user}`, item: `i${item}`, rating, isHeld: (7 * user + item) % 5 === 0 };
    }).filter(({ user, item }) => (user.length + item.length) % 3 > 0);
    const [seen, held] = [false, true].map((wanted) => rows.filter((row) => row.isHeld === wanted));
    for (const [name, some = []] of [['seen', seen] as const, ['held', held] as const]) {
      const lines = some.map(({ user, item, rating }) => `${user},${item},${rating}\n`);
      writeFileSync(join(folder, `${name}.csv`), `user,item,rating\n${lines.join('')}`);
    }
    const run = (line: string) => perpetuum(line.split(' '), folder);
    const trained = await run('train mf seen.csv --test held.csv --n-components 4 --out m --json');
    const metrics = lastEvent(trained)['metrics'] as Readonly<Record<string, number>>;
    const names = Object.keys(metrics).filter((name) => name.endsWith('10'));
    assert.is(names.length, 6, trained.err);
    const shown = (found: Readonly<Record<string, number>>) =>
      names.map((name) => found[name]?.toFixed(9));
    const evaluated = await run('evaluate m held.csv --exclude-known seen.csv --json');
    assert.equal(shown(lastEvent(evaluated)['metrics'] as never), shown(metrics), evaluated.err);
    const model = await load(join(folder, 'm'), MatrixFactorization);
    assert.equal(shown(await model.score(held!, { exclude: seen! })), shown(metrics));
    const few = await run('evaluate m held.csv --exclude-known seen.csv --top 3');
    assert.match(few.out, /Top-3 recommendations[^]* model +\d[^]* popularity baseline +\d/);
    assert.match((await run('evaluate m held.csv --top 3')).err, /--top needs --exclude-known/);
    await close();
  });
});

test('recommend finds similar items and folds in a new user', async () => {
  await withFolder(async (folder) => {
    const rows = Array.from({ length: 300 }, (_, k) => [k % 20, Math.floor(k / 20)] as const);
    const lines = rows
      .filter(([u, i]) => (u + 3 * i) % 5 > 0)
      .map(([u, i]) => `u${u},${i % 2 ? 'film' : 'play'} ${i},${u % 2 === i % 2 ? 5 : 1}`);
    writeFileSync(join(folder, 'r.csv'), `user,item,rating\n${lines.join('\n')}\n`);
    writeFileSync(
      join(folder, 'new.csv'),
      'user,item,rating\nzoe,film 1,5\nzoe,film 3,5\nzoe,play 2,1\n',
    );
    const run = (line: readonly string[]) => perpetuum(line, folder);
    await run(['train', 'mf', 'r.csv', '--solver', 'als', '--n-components', '4', '--out', 'm']);
    const alike = await run(['recommend', 'm', '--item', 'film 5', '--top', '3']);
    assert.match(alike.out, /^like film 5\n( {2}\d {2}\d\.\d{3} {2}film \d+\n){3}$/, alike.err);
    const found = await run([
      'recommend',
      'm',
      '--user',
      'zoe',
      '--ratings',
      'new.csv',
      '--top',
      '3',
    ]);
    assert.match(found.out, /^zoe\n( {2}\d {2}\d\.\d{3} {2}film \d+\n){3}$/, found.err);
    assert.not.match(found.out, /film [13]\n/);
    const json = await run(['recommend', 'm', '--item', 'film 5', '--top', '1', '--json']);
    assert.match(json.out, /^\{"event":"item","similarTo":"film 5","rank":1,"item":"film/);
    const wrong = await run(['recommend', 'm', '--item', 'opera']);
    assert.equal(
      [wrong.code, /--item must be an item in the training set/.test(wrong.err)],
      [2, true],
    );
  });
});

test('ratings of 1 are implicit feedback, and unknown users are reported', async () => {
  await withFolder(async (folder) => {
    const lines = Array.from({ length: 60 }, (_, k) => `${3 + (k % 7) * 2},i${k % 11},1`);
    writeFileSync(join(folder, 'likes.csv'), `user,item,rating\n${lines.join('\n')}\n`);
    const trained = await perpetuum(['train', 'mf', 'likes.csv', '--out', 'm'], folder);
    assert.not.match(trained.err, 'all ratings are');
    const { training } = JSON.parse(readFileSync(join(folder, 'm', 'model.json'), 'utf8'));
    assert.is(training.settings.options.implicit.value, true);
    const explicit = await perpetuum(['train', 'mf', 'likes.csv', '--no-implicit'], folder);
    assert.match(explicit.err, /all ratings are 1: .*--implicit/);
    const asked = ['recommend', 'm', '--user', '5', '--user', '6', '--top', '2'];
    const { out, err } = await perpetuum(asked, folder);
    assert.match(out, /^5\n/);
    assert.match(err, /not in the training set: 6; showing the most popular items/);
  });
});

test('with times, the baseline and the list of unknown users are the recent best sellers', async () => {
  await withFolder(async (folder) => {
    const lines = Array.from({ length: 200 }, (_, k) => `u${k % 23},i${k % 19},${k}`);
    writeFileSync(join(folder, 'log.csv'), `user,item,day\n${lines.join('\n')}\n`);
    for (const line of [
      'train mf log.csv --time day --half-life 50 --out m',
      'evaluate m log.csv',
      'recommend m --user nobody',
    ]) {
      const { out } = await perpetuum(line.split(' '), folder);
      assert.match(out, 'recent best sellers', line);
    }
  });
});

test('mf: pairs without ratings default to implicit feedback', async () => {
  await withFolder(async (folder) => {
    const pairs = Array.from(
      { length: 200 },
      (_, k) => `u${k % 20},i${(k % 4) + 4 * ((k * 7) % 9)}`,
    );
    writeFileSync(join(folder, 'loans.csv'), `reader,book\n${pairs.join('\n')}\n`);
    const files = ['m', 'same'].map((out) => ['train', 'mf', 'loans.csv', '--out', out]);
    const trained = await perpetuum(files[0]!, folder);
    assert.not.match(trained.err, /warning|converge/);
    await perpetuum([...files[1]!, '--implicit', '--solver', 'als'], folder);
    const [model, same] = ['m', 'same'].map((name) => {
      return JSON.parse(readFileSync(join(folder, name, 'model.json'), 'utf8')) as {
        readonly modelHash: string;
      };
    });
    assert.is(model!.modelHash, same!.modelHash);
  });
});

test.run();
