// mf on drawn shops. Users and items have latent tastes, items a popularity and perhaps a season. A job trains on a file of
// the earlier events, and is judged on the latest: by NDCG for implicit feedback, and by the squared error for ratings.
// A job over time trains on the first events, and gets the others in 60 updates.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lowerBound, sumBy, upTo } from '../../../src/base/lists.ts';
import type { MatrixFactorizationModel } from '../../../src/index.ts';
import { findExcess, judgeLosses, type Family, type JobContext } from '../family.ts';
import { mean } from '../losses.ts';
import { createRandom, type Random } from '../random.ts';
import { listBestSellers, planBacktest, type Event } from '../ranking.ts';

const [days, updates, testEvents, dayMs] = [120, 60, 1500, 86_400_000];

function drawShop(random: Random, maxRows: number) {
  const rows = Math.min(maxRows, random.size(500, 20_000));
  const [isImplicit, hasTimes, isUpdated] = [
    random.chance(0.6),
    random.chance(0.5),
    random.chance(0.25),
  ];
  const hasSeasons = hasTimes && random.chance(0.6);
  const users = Math.max(20, Math.round(rows / random.size(5, 60)));
  const items = Math.max(40, Math.round(rows / random.size(8, 100)));
  const [rank, strength] = [random.size(2, 8), random.logUniform(0.8, 2)];
  const drawTaste = () => random.normals(rank).map((x) => x / rank ** 0.25);
  const [p, q] = [upTo(users).map(drawTaste), upTo(items).map(drawTaste)];
  const match = (user: number, item: number) =>
    sumBy(upTo(rank), (k) => p[user]![k]! * q[item]![k]!);
  const [popularity, quality, mood] = [
    random.normals(items),
    random.normals(items),
    random.normals(users),
  ];
  const peaks = upTo(items).map(() => 1.2 * days * random.uniform());
  const stars = (user: number, item: number) =>
    3.4 + 0.4 * quality[item]! + 0.3 * mood[user]! + 0.4 * strength * match(user, item);
  const appeals = p.map((_, user) =>
    upTo(items).map((item) =>
      Math.exp(popularity[item]! + (isImplicit ? strength : 0.3) * match(user, item)),
    ),
  );
  const season = (item: number, day: number) =>
    hasSeasons ? 0.05 + 0.95 / (1 + ((day - peaks[item]!) / 10) ** 4) : 1;
  return {
    rows,
    isImplicit,
    hasTimes,
    hasSeasons,
    isUpdated,
    users,
    items,
    stars,
    appeals,
    season,
  };
}

type Shop = ReturnType<typeof drawShop>;
type DrawnEvent = Event & Readonly<Record<'u' | 'i', number>>;

/** The training events, and those of the next week. A user rates an item only once. */
function drawEvents(random: Random, shop: Shop) {
  const { rows, users, items, isImplicit } = shop;
  const [isNumbered, hasCounts, noise] = [
    random.chance(0.5),
    random.chance(0.5),
    random.logUniform(0.3, 1),
  ];
  const name = (kind: string, index: number) =>
    isNumbered ? `${1000 + 3 * index}` : `${kind}-${index.toString(36)}`;
  const totals = shop.appeals.map((own) => {
    let sum = 0;
    return own.map((appeal) => (sum += appeal));
  });
  const rated = new Set<number>();
  function draw(day: number): DrawnEvent[] {
    const u = Math.floor(users * random.uniform() ** 1.5);
    for (let tries = 0; tries < 100; tries++) {
      const i = Math.min(items - 1, lowerBound(totals[u]!, random.uniform() * totals[u]!.at(-1)!));
      if (!random.chance(shop.season(i, day)) || (!isImplicit && rated.has(u * items + i)))
        continue;
      rated.add(u * items + i);
      const stars = Math.min(
        5,
        Math.max(1, Math.round(shop.stars(u, i) + noise * random.normal())),
      );
      const rating = isImplicit ? (hasCounts ? 1 + random.zipf(12) : 1) : stars;
      const at = new Date(Date.UTC(2024, 0, 1) + 1000 * Math.round((day * dayMs) / 1000));
      return [{ u, i, user: name('user', u), item: name('sku', i), rating, at }];
    }
    return [];
  }
  const past = upTo(rows).flatMap((k) => draw((k * days) / rows));
  const count = Math.min(testEvents, rows);
  return { past, later: upTo(count).flatMap((k) => draw(days + (7 * k) / count)), name, hasCounts };
}

type Events = ReturnType<typeof drawEvents>;

/** Trains on a file, with one of the usual headers, delimiters and forms of times. */
async function trainOnFile(
  random: Random,
  shop: Shop,
  { rows, hasValues }: { rows: readonly Event[]; hasValues: boolean },
  { library, folder }: JobContext,
) {
  const [user, item, time] = random.pick([
    ['userId', 'movieId', 'timestamp'],
    ['customer_id', 'product_id', 'date'],
    ['user', 'item', 'created_at'],
  ]);
  const spell = random.pick([
    (at: Date) => at.toISOString(),
    (at: Date) => at.getTime() / 1000,
    (at: Date) => at.toISOString().slice(0, 10),
  ]);
  const value = shop.isImplicit ? 'quantity' : 'rating';
  const lines = [
    [user, item, ...(hasValues ? [value] : []), time],
    ...(random.chance(0.5) ? random.shuffle(rows) : rows).map((row) => [
      row.user,
      row.item,
      ...(hasValues ? [row.rating] : []),
      spell(row.at),
    ]),
  ];
  const [path, out, delimiter] = [
    join(folder, 'events.csv'),
    join(folder, 'model'),
    random.pick([',', ';', '\t']),
  ];
  writeFileSync(path, lines.map((cells) => `${cells.join(delimiter)}\n`).join(''));
  const options = shop.isImplicit && hasValues ? { implicit: true } : {};
  await library.train({
    model: 'mf',
    data: path,
    out,
    threads: 1,
    options,
    ...(shop.hasTimes && { time }),
  });
  return library.load(out, library.MatrixFactorization);
}

/** The losses of the baseline, the truth and the peer, and the function for those of a model. */
async function planRanking(shop: Shop, { past, later, name }: Events, { askPeer }: JobContext) {
  const { users, scoreList, scoreOrder, scoreModel } = planBacktest(past, later);
  const toLosses = (scores: readonly number[]) => scores.map((score) => 1 - score);
  const numbers = new Map(later.map(({ user, u }) => [user, u]));
  const testUsers = users.map((user) => numbers.get(user)!);
  const scoreOrders = (orders: readonly (readonly number[])[]) =>
    toLosses(
      users.map((user, k) =>
        scoreList(
          user,
          orders[k]!.map((item) => name('sku', item)),
        ),
      ),
    );
  const pairs = {
    users: past.map(({ u }) => u),
    items: past.map(({ i }) => i),
    shape: [shop.users, shop.items],
  };
  const peer = await askPeer<number[][]>('recommend', { ...pairs, testUsers });
  const rankTruly = (user: number) => {
    const chances = shop.appeals[user]!.map((appeal, item) => appeal * shop.season(item, days + 3));
    return upTo(shop.items).sort((a, b) => chances[b]! - chances[a]!);
  };
  const recent = shop.hasSeasons ? past.slice(-Math.ceil((past.length * 14) / days)) : past;
  return {
    baseline: toLosses(scoreOrder(listBestSellers(recent))),
    truth: scoreOrders(testUsers.map(rankTruly)),
    peer: peer && scoreOrders(peer),
    measure: async (model: MatrixFactorizationModel) => toLosses(await scoreModel(model)),
  };
}

async function planRatings(shop: Shop, { past, later }: Events, { askPeer }: JobContext) {
  const square = (predictions: readonly number[]) =>
    later.map(({ rating }, k) => (rating - predictions[k]!) ** 2);
  const ratings = past.map(({ rating }) => rating);
  const pairs = {
    users: past.map(({ u }) => u),
    items: past.map(({ i }) => i),
    shape: [shop.users, shop.items],
  };
  const tested = { testUsers: later.map(({ u }) => u), testItems: later.map(({ i }) => i) };
  const [peer, average] = [
    await askPeer<number[]>('recommend', { ...pairs, ...tested, ratings }),
    mean(ratings),
  ];
  return {
    baseline: square(later.map(() => average)),
    truth: square(later.map(({ u, i }) => Math.min(5, Math.max(1, shop.stars(u, i))))),
    peer: peer && square(peer),
    measure: async (model: MatrixFactorizationModel) => square(await model.predict(later)),
  };
}

async function judge(random: Random, shop: Shop, context: JobContext) {
  const events = drawEvents(random, shop);
  const { past } = events;
  const { measure, ...others } = await (shop.isImplicit ? planRanking : planRatings)(
    shop,
    events,
    context,
  );
  const first = shop.isUpdated ? Math.round(past.length * random.pick([0.5, 0.8])) : past.length;
  const hasValues = !shop.isImplicit || events.hasCounts;
  let model = await trainOnFile(random, shop, { rows: past.slice(0, first), hasValues }, context);
  const ours = await measure(model);
  if (!shop.isUpdated) return judgeLosses({ ours, ...others });
  const size = Math.ceil((past.length - first) / updates);
  for (let start = first; start < past.length; start += size) {
    const estimator = new context.library.MatrixFactorization({
      threads: 1,
      warmStart: model,
      implicit: shop.isImplicit,
    });
    const batch = past
      .slice(start, start + size)
      .map(({ user, item, rating, at }) => ({ user, item, rating, at }));
    model = await estimator.fit(batch, shop.hasTimes ? { time: 'at' } : {});
  }
  const updated = await measure(model);
  return {
    verdicts: { updates: findExcess(updated, ours, (loss) => loss) },
    losses: {
      ours: mean(updated),
      stale: mean(ours),
      baseline: mean(others.baseline),
      truth: mean(others.truth),
    },
  };
}

export const recommendFamily: Family = ({ seed, number, maxRows }) => {
  const random = createRandom(seed, number);
  const shop = drawShop(random, maxRows);
  const traits = [
    shop.isImplicit ? 'implicit' : 'ratings',
    `${shop.rows} rows`,
    `${shop.users} × ${shop.items}`,
    shop.hasTimes && 'times',
    shop.hasSeasons && 'seasons',
    shop.isUpdated && 'updates',
  ];
  return {
    name: `mf, ${traits.filter(Boolean).join(', ')}`,
    judge: (context) => judge(random, shop, context),
  };
};
