// A recommender with times: its trends, the choice of the half-life, the forms of times, files, hosts and updates.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, load, MatrixFactorization } from '../../../src/index.ts';
import { drawPurchases, formatCsv, scoreByHand, spellIds } from '../../helpers/shop-events.ts';
import { trainInFolder } from '../../helpers/split-data.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-mf-times-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const create = (options = {}) =>
  new MatrixFactorization({ threads: 1, implicit: true, ...options });
const events = drawPurchases(4400, { days: 110 });
const [past, later] = [events.slice(0, 4000), events.slice(4000)];
const byDay = { time: 'day' };
const toDate = (day: number) => new Date(day * 86_400_000);
const readHalfLife = (model) => model.summary.settings.options.halfLife;
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const train = (line: string, threads = [1]) =>
  trainInFolder(folder, `mf ${line}`.split(' '), { threads });

for (const implicit of [true, false]) {
  test(`times let the lists follow the season (implicit: ${implicit})`, async () => {
    const [plain, timed] = [
      await create({ implicit }).fit(past),
      await create({ implicit }).fit(past, byDay),
    ];
    const [before, after] = [
      await scoreByHand(plain, later, past),
      await scoreByHand(timed, later, past),
    ];
    assert.ok(after.ndcg10 > 1.5 * before.ndcg10, `${after.ndcg10}, ${before.ndcg10}`);
    assert.is(readHalfLife(timed).by, 'mf-half-life');
    if (!implicit) return;
    assert.ok(readHalfLife(timed).value < 10);
    const meanCount = past.reduce((sum, { rating }) => sum + rating, 0) / past.length;
    const confidence = Number(timed.summary.settings!.options['confidence']!.value);
    assert.ok(Math.abs(confidence * meanCount - 0.25) < 1e-3, `${confidence}`);
    // The items of the last weeks are those from 80 on.
    assert.ok((await timed.recommend('new')).every(({ item }) => Number(item) >= 80));
    const newcomers = later.map((row) => ({ ...row, user: `new ${row.user}` }));
    const { ndcg10, popularNdcg10 } = await timed.score(newcomers);
    assert.is(ndcg10, popularNdcg10);
  });
}

test('trends follow their formula, and a new user is fitted to the factors without them', async () => {
  const pairs = [...new Map(past.map((row) => [`${row.user} ${row.item}`, row])).values()];
  const options = { implicit: false, solver: 'als', nComponents: 7 };
  const [plain, timed] = [
    await create(options).fit(pairs),
    await create({ ...options, halfLife: 5 }).fit(pairs, byDay),
  ];
  const mean = pairs.reduce((sum, { rating }) => sum + rating, 0) / pairs.length;
  const sales = pairs.filter(({ rating }) => rating >= mean);
  const weigh = (rows) =>
    rows.reduce((sum, { day }) => sum + 2 ** ((day - past.at(-1).day) / 5), 0);
  const [before, after] = [plain.tensor('itemChoices')!, timed.tensor('itemChoices')!];
  for (const item of [10, 70, 100]) {
    const own = sales.filter((row) => row.item === item);
    const trend = ((weigh(own) + (3 * weigh(sales)) / sales.length) / (own.length + 3)) ** 0.75;
    assert.ok(Math.abs(after[7 * item]! / before[7 * item]! / trend - 1) < 1e-5, `item ${item}`);
  }
  const own = pairs.filter(({ user }) => user === 5);
  const known = await timed.recommend(5, { exclude: own.map(({ item }) => item) });
  assert.equal(
    (await timed.recommend(own)).map(({ item }) => item),
    known.map(({ item }) => item),
  );
});

test('without seasons the half-life is long, and one wild time changes little', async () => {
  const steady = await create().fit(drawPurchases(4000, { seasons: false }), byDay);
  assert.ok(readHalfLife(steady).value >= 20, `${readHalfLife(steady).value}`);
  const wild = await create().fit(
    [...past, { ...past[0]!, day: 2_932_896 }, { ...past[1]!, day: 0 }],
    byDay,
  );
  assert.ok((await wild.recommend('new')).every(({ item }) => Number(item) >= 80));
});

test('placeholders and very old events do not lengthen the half-life', async () => {
  const spoilers = {
    'year 1': (k) => (k % 50 === 7 ? -719_162 : undefined),
    'mostly 1970': (k) => (k < 2400 ? 0 : undefined),
    'old events': (k) => (k % 20 === 7 ? 4 * k : undefined),
    'year 9999': (k) => (k % 20 === 7 ? 2_932_896 : undefined),
  };
  for (const [name, spoil] of Object.entries(spoilers)) {
    const rows = past.map((row, k) => ({ ...row, day: spoil(k) ?? row.day }));
    const model = await create({ maxIter: 2 }).fit(rows, byDay);
    assert.ok(readHalfLife(model).value < 15, `${name}: ${readHalfLife(model).value}`);
    assert.ok(
      (await model.recommend('new')).every(({ item }) => Number(item) >= 80),
      name,
    );
  }
});

test('updates shorten the half-life of a steady past only when the demand changes', async () => {
  const steady = drawPurchases(5000, { days: 125, seasons: false });
  const first = await create({ maxIter: 2 }).fit(steady.slice(0, 4000), byDay);
  const update = async (rows, size, options = {}) => {
    let model = first;
    for (let at = 0; at < rows.length; at += size)
      model = await create({ warmStart: model, maxIter: 1, ...options }).fit(
        rows.slice(at, at + size),
      );
    return model;
  };
  const longest = readHalfLife(first).value;
  assert.is(readHalfLife(await update(steady.slice(4000), 250)).value, longest);
  const changed = steady.slice(4000).map((row) => ({ ...row, item: 500 + (row.item % 30) }));
  for (const size of [100, 1000]) {
    const model = await update(changed, size);
    assert.ok(readHalfLife(model).value < 30, `${size}: ${readHalfLife(model).value}`);
    assert.ok((await model.recommend('new')).every(({ item }) => Number(item) >= 500));
  }
  assert.is(readHalfLife(await update(changed, 500, { halfLife: 400 })).value, 400);
});

test('a history without ratings counts each event once, unless the ratings are explicit', async () => {
  const history = [{ item: 3 }, { item: 5 }];
  const model = await create({ maxIter: 2 }).fit(past);
  const rated = history.map((event) => ({ ...event, rating: 1 }));
  assert.equal(await model.recommend(history), await model.recommend(rated));
  assert.match(await model.recommend([3, 5]).catch(String), /must be an object such as/);
  const explicit = await create({ implicit: false, maxIter: 1 }).fit(past);
  assert.match(await explicit.recommend(history).catch(String), /must be a finite number/);
});

const forms: Record<string, (day: number) => unknown> = {
  ISO: (day) => toDate(day).toISOString(),
  seconds: (day) => day * 86_400,
  milliseconds: (day) => day * 86_400_000,
  compact: (day) => Number(toDate(day).toISOString().slice(0, 10).replaceAll('-', '')),
  'month first': (day) =>
    toDate(day)
      .toISOString()
      .replace(/(\d+)-(\d+)-(\d+).*/, '$2/$3/$1'),
  'day first': (day) =>
    toDate(day)
      .toISOString()
      .replace(/(\d+)-(\d+)-(\d+).*/, '$3/$2/$1'),
};

test('every form of a time gives the same model, from rows and from a file', async () => {
  const [rows, options] = [
    spellIds(past.filter((_, k) => k % 8 === 0)),
    { halfLife: 7, maxIter: 1 },
  ];
  const items = (await create(options).fit(rows, byDay)).tensor('items');
  const line = '@form.csv --implicit --time day --half-life 7 --max-iter 1 --test @form.csv';
  write('form.csv', formatCsv(rows));
  const { hash } = await train(line);
  const mixedUnits = (day) => day * (day % 2 ? 86_400 : 86_400_000);
  for (const [name, spell] of Object.entries({ ...forms, mixedUnits, Date: toDate })) {
    const time = rows.map(({ day }) => spell(day)) as string[];
    assert.equal((await create(options).fit(rows, { time })).tensor('items'), items, name);
    if (name === 'Date') continue;
    write('form.csv', formatCsv(rows, spell));
    assert.is((await train(line)).hash, hash, name);
  }
  write(
    'form.csv',
    formatCsv(rows, () => 'soon'),
  );
  assert.match(await train(line).catch(String), /--time must name a column of dates or numbers/);
  assert.match(await create().fit(rows, { time: 'at' }).catch(String), /time must name a column/);
});

for (const kind of ['--implicit', '--max-iter 3']) {
  test(`the latest events are the test set, on any number of hosts (${kind})`, async () => {
    // The file is not sorted by time.
    write('events.csv', formatCsv(spellIds(events).toSorted((a, b) => a.rating - b.rating)));
    const line = `@events.csv ${kind} --n-components 4 --time day --test 10%`;
    const [one, three] = [await train(line), await train(line, [1, 1, 1])];
    assert.is(three.hash, one.hash);
    assert.is(three.scores.metrics!.ndcg10, one.scores.metrics!.ndcg10);
    assert.is('rmse' in one.scores.metrics!, kind !== '--implicit');
    if (kind !== '--implicit') return;
    write('past.csv', formatCsv(spellIds(past.filter(({ day }) => day < 19_723 + 99))));
    write('later.csv', formatCsv(spellIds(events.filter(({ day }) => day >= 19_723 + 99))));
    const files = await train(
      '@past.csv --implicit --n-components 4 --time day --test @later.csv --spill @',
    );
    assert.ok(
      Math.abs(files.done.metrics.popularNdcg10! / one.scores.metrics!.popularNdcg10! - 1) < 0.02,
    );
  });
}

test('updates of a saved model move its trends, and need times', async () => {
  await (await create().fit(past.slice(0, 3000), byDay)).save(join(folder, 'model'));
  const stale = await load(join(folder, 'model'), MatrixFactorization);
  let model = stale;
  for (let first = 3000; first < 4000; first += 250)
    model = await create({ warmStart: model }).fit(past.slice(first, first + 250));
  const whole = await create({ halfLife: readHalfLife(model).value }).fit(past, byDay);
  const listBest = async (each) => (await each.recommend('new')).map(({ item }) => item);
  assert.equal(await listBest(model), await listBest(whole));
  const [updated, retrained] = [
    await scoreByHand(model, later, past),
    await scoreByHand(whole, later, past),
  ];
  assert.ok(updated.ndcg10 > 0.8 * retrained.ndcg10, `${updated.ndcg10}, ${retrained.ndcg10}`);
  const pairs = later.map(({ day: _, ...row }) => row);
  assert.match(await create({ warmStart: stale }).fit(pairs).catch(String), /trained with times/);
  write('batch.csv', formatCsv(past.slice(3000)));
  const line = '@batch.csv --implicit --warm-start @model';
  assert.is((await train(line, [1, 1])).hash, (await train(`${line} --time day`)).hash);
});

test('an update with one wild time does not stop the trends', async () => {
  const options = { halfLife: 7 };
  const first = await create(options).fit(past.slice(0, 3000), byDay);
  const wild = await create({ warmStart: first }).fit([{ ...past[0], day: 47_000 }]);
  const findBest = async (warmStart) =>
    (await (await create({ warmStart }).fit(past.slice(3000))).recommend('new'))[0].item;
  assert.is(await findBest(wild), await findBest(first));
});

test.run();
