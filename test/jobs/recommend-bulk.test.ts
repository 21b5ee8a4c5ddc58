// Bulk recommendations match per-user recommendations, in the CLI and the library.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { createPrng } from '../../src/base/prng.ts';
import {
  close,
  load,
  MatrixFactorization,
  type Id,
  type MatrixFactorizationModel,
  type Rating,
} from '../../src/index.ts';
import { built, perpetuum, withFolder } from '../helpers/command.ts';

test.after(close);

/** With lists of this length a batch has 64 users, so there are three batches. */
const [userCount, longTop] = [150, limits.recommendedBatch / 64];

/** Ratings of users with even numbers. `id` turns a number into an id. */
function drawRatings(id: (n: number) => Id): Rating[] {
  const prng = createPrng(1);
  return Array.from({ length: 1500 }, (_, k) => {
    const [u, i] = [k % userCount, Math.floor(60 * prng.uniform() ** 2)];
    return { user: id(2 * u), item: id(i), rating: 1 + ((u + i) % 5) };
  });
}

async function collect<T>(lists: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const list of lists) all.push(list);
  return all;
}

const recommendOne = (
  model: MatrixFactorizationModel,
  user: Id,
  seen: readonly Rating[],
  options: object,
) =>
  model.recommend(user, {
    ...options,
    exclude: seen.filter((pair) => pair.user === user).map(({ item }) => item),
  });

for (const [name, id, implicit] of [
  ['names', (n: number) => `n${n}`, false] as const,
  ['integers', (n: number) => n, true] as const,
]) {
  test(`recommendAll matches per-user recommendations (${name})`, async () => {
    const ratings = drawRatings(id);
    const model = await new MatrixFactorization({
      nComponents: 5,
      implicit,
      maxIter: 5,
      threads: 2,
    }).fit(ratings);
    const seen = [...ratings, ...ratings.slice(0, 20).map((pair) => ({ ...pair, user: id(9999) }))];
    for (const options of [{ top: 3, minRatings: 20 }, { top: longTop }]) {
      const all = await collect(model.recommendAll({ ...options, exclude: seen }));
      assert.equal(
        all.map(({ user }) => user),
        ratings.slice(0, userCount).map(({ user }) => user),
      );
      const users = (async function* () {
        for (const n of [4, 9999, 3, 4]) yield await Promise.resolve(id(n));
      })();
      const exclude = { users: seen.map(({ user }) => user), items: seen.map(({ item }) => item) };
      const some = await collect(model.recommendAll({ ...options, users, exclude }));
      assert.equal(
        some.map(({ known }) => known),
        [true, false, false, true],
      );
      for (const { user, items } of [...all, ...some]) {
        assert.equal(items, await recommendOne(model, user, seen, options), `user ${user}`);
      }
    }
  });
}

test('recommendAll: streams, lets timers and other calls run, and refuses bad input', async () => {
  const model = await new MatrixFactorization({ nComponents: 2, maxIter: 1, threads: 1 }).fit(
    drawRatings((n) => n),
  );
  let [read, turns] = [0, 0];
  function* repeatUser() {
    for (;;) yield 2 + 0 * read++;
  }
  const controller = new AbortController();
  const lists = model.recommendAll({ users: repeatUser(), top: 1, signal: controller.signal });
  const first = await lists.next();
  assert.is(read, 8192, 'one batch is read ahead');
  assert.equal(first.value?.items, await model.recommend(2, { top: 1 }));
  setImmediate(() => turns++);
  for (let i = 0; i < 300; i++) await lists.next();
  assert.is(turns, 1, 'the event loop turns within a batch');
  controller.abort();
  assert.is(await lists.next().catch((error: { code: string }) => error.code), 'ERR_ABORTED');
  assert.equal(await collect(model.recommendAll({ users: [] })), []);
  for (const [options, message] of [
    [{ users: 'alice' }, /users must be an array or another iterable of ids/],
    [{ users: [2, null] }, /users\[1\] must be/],
    [{ exclude: [{ user: -1, item: 3 }] }, /the user of exclude\[0\] must be/],
    [{ exclude: { users: [1], items: [] } }, /exclude must be an array of/],
    [{ top: 0 }, /top must be an integer from 1/],
    [[2, 4], /recommendAll takes an object of options/],
  ] as const) {
    const call = async () => collect(model.recommendAll(options as never));
    assert.match(await call().then(() => 'accepted', String), message);
  }
});

test('recommend --all-users and --users match repeated --user and the library', async () => {
  await withFolder(async (folder) => {
    const ratings = drawRatings((n) => (n === 2 ? 'user' : `Zoë, ${n}`));
    const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
    write(
      'seen.csv',
      `user,item,rating\n${ratings.map(({ user, item, rating }) => `"${user}","${item}",${rating}\n`).join('')}`,
    );
    await (
      await new MatrixFactorization({ nComponents: 3, maxIter: 5, threads: 1 }).fit(ratings)
    ).save(join(folder, 'm'));
    const run = (...words: string[]) => perpetuum(['recommend', 'm', ...words], folder);
    const common = ['--top', `${longTop}`, '--exclude-known', 'seen.csv'];
    const all = await run(
      '--all-users',
      ...common,
      '--threads',
      '2',
      '--json',
      '--out',
      'all.jsonl',
    );
    assert.is(all.code, 0, all.err);
    const model = await load(join(folder, 'm'), MatrixFactorization);
    const lists = await collect(model.recommendAll({ top: longTop, exclude: ratings }));
    const events = lists.flatMap(({ user, items }) =>
      items.map(({ item, score }, i) => {
        return {
          event: 'item',
          user,
          known: true,
          rank: i + 1,
          item,
          score: Number(score.toPrecision(6)),
        };
      }),
    );
    const rowCounts = { read: ratings.length, used: ratings.length, skipped: {} };
    const lines = [...events, { event: 'done', model: 'mf', users: userCount, rowCounts }].map(
      (event) => `${JSON.stringify(event)}\n`,
    );
    assert.ok(
      readFileSync(join(folder, 'all.jsonl'), 'utf8') === lines.join(''),
      'the lists of the library',
    );

    // The first line is a user of the model, although it looks like a header.
    const ids = [...lists.slice(1, 70).map(({ user }) => String(user)), 'nobody'];
    write('ids.txt', `\ufeff${ids.join('\r\n')}\r\n\r\n${ids[3]}\r\n`);
    write('ids.csv', `age;Customer ID\n${ids.map((id) => `30;"${id}"\n`).join('')}`);
    const [repeated, ...files] = await Promise.all([
      run(...ids.map((id) => `--user=${id}`), ...common),
      run('--users', 'ids.txt', ...common),
      run('--user', 'user', '--users', 'ids.csv', ...common),
    ]);
    assert.is(repeated.out.split('\n\n').length, ids.length, repeated.err);
    for (const { out, err } of files) {
      assert.ok(out === repeated.out, err);
      assert.match(err, /not in the training set: nobody;/);
    }
    const piped = execFileSync(
      process.execPath,
      [built('cli.js'), 'recommend', 'm', '--users', '-', ...common],
      {
        cwd: folder,
        input: ids.join('\n'),
        stdio: 'pipe',
      },
    );
    assert.ok(piped.toString() === repeated.out);
    const misnamed = await run('--user', 'user', '--out', 'top.xlsx');
    assert.match(misnamed.err, /top.xlsx will be plain text: add --as csv/);
    assert.not.match(all.err, /plain text/);
    write('none.txt', 'user_id\n');
    for (const [words, message] of [
      [['--users', 'none.txt'], /none.txt: --users needs a file with one user ID per line/],
      [['--users', 'missing.txt'], /missing.txt/],
      [['--all-users', '--user', 'a'], /--all-users cannot be combined with --user or --users/],
      [['--all-users', '--item', 'a'], /--item cannot be combined with --users or --all-users/],
    ] as const) {
      const { code, err } = await run(...words);
      assert.ok(code !== 0 && message.test(err), err);
    }
  });
});

test.run();
