import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { describeMove } from '../../../src/jobs/rebalance/event.ts';
import { chooseMove, type Period, type Situation } from '../../../src/jobs/rebalance/policy.ts';
import { ProgressMeter } from '../../../src/jobs/rebalance/progress.ts';

type Job = Partial<Situation> & {
  readonly iterations?: number;
  readonly networkMs?: number;
  readonly mayLeaveOut?: boolean;
  readonly roundTripsMs?: readonly number[];
};

/** Runs a job whose partitions take 25 ms times `slowdown`, with ±10% of noise. Returns its moves. */
function simulate(slowdown: (rank: number, seconds: number) => number, job: Job = {}) {
  const { iterations = 1500, networkMs = 0, threads = [1, 1], costMs = 2000 } = job;
  const { capacities = threads.map(() => Infinity) } = job;
  const prng = createPrng(1);
  const moves: { seconds: number; shares: readonly number[] }[] = [];
  let { shares = [8, 8] } = job;
  let [nowMs, periods] = [0, [] as Period[]];
  for (let left = iterations - 1; left >= 0; left--) {
    const busyMs = shares.map(
      (count, rank) =>
        Math.ceil(count / threads[rank]!) *
        slowdown(rank, nowMs / 1000) *
        (22.5 + 5 * prng.uniform()),
    );
    const ms = Math.max(...busyMs) + networkMs;
    nowMs += ms;
    periods.push({
      ms,
      busyMs,
      overheadMs: job.mayLeaveOut ? networkMs : 0,
      roundTripsMs: job.roundTripsMs,
    });
    const move = chooseMove({
      periods,
      threads,
      shares,
      capacities,
      costMs,
      remainingMs: job.remainingMs ?? left * ms,
      moves: moves.length,
    });
    if (move === undefined) continue;
    moves.push({ seconds: nowMs / 1000, shares: move.shares });
    [shares, periods, nowMs] = [move.shares, [], nowMs + costMs];
  }
  return moves;
}

const listShares = (...args: Parameters<typeof simulate>) =>
  simulate(...args).map(({ shares }) => shares);
const halfSpeed = (rank: number) => (rank === 1 ? 2 : 1);

test('a host at half speed loses partitions once, and early', () => {
  assert.equal(listShares(halfSpeed), [[11, 5]]);
  assert.ok(simulate(halfSpeed, { iterations: 150 })[0]!.seconds < 2.5);
});

test('a host that costs more than it brings gets no rows, if rank 0 has the memory', () => {
  const job = { mayLeaveOut: true, networkMs: 170 };
  assert.equal(listShares(halfSpeed, job), [[16, 0]]);
  assert.equal(listShares(halfSpeed, { ...job, networkMs: 80 }), [[11, 5]]);
  assert.equal(listShares(halfSpeed, { ...job, capacities: [15, 15] }), [[11, 5]]);
  assert.equal(listShares(halfSpeed, { ...job, mayLeaveOut: false }), [[11, 5]]);
  assert.equal(
    listShares(() => 1, job),
    [],
  );
});

test('only those of many hosts are left out that cost more than they bring', () => {
  const job = { mayLeaveOut: true, networkMs: 150, threads: [1, 1, 1, 1], shares: [6, 6, 6, 6] };
  const listMoves = (roundTripsMs: readonly number[], more: Job = {}) =>
    listShares(() => 1, { ...job, roundTripsMs, ...more });
  assert.equal(listMoves([0, 0.2, 5, 0.2]), [[8, 8, 0, 8]]);
  assert.equal(listMoves([0, 50, 0.2, 50], { networkMs: 300 }), [[12, 0, 12, 0]]);
  assert.equal(listMoves([0, 5, 5, 5]), [], 'all are equally far');
  assert.equal(listMoves([0, 0.1, 0.4, 0.1]), [], 'all are near');
  assert.equal(listMoves([0, 0.2, 5, 0.2], { networkMs: 40 }), []);
  assert.equal(listMoves([0, 0.2, 5, 0.2], { capacities: [7.9, 8, 8, 8] }), []);
  const crawling = (rank: number) => (rank === 1 ? 12 : 1);
  assert.equal(listShares(crawling, { ...job, networkMs: 5 }), [[8, 0, 8, 8]]);
});

test('hosts of similar speed are not rebalanced', () => {
  assert.equal(
    simulate(() => 1),
    [],
  );
  assert.equal(
    simulate((rank) => 1 + 0.2 * rank),
    [],
  );
  assert.equal(
    simulate(() => 1, { threads: [3, 1], shares: [12, 4] }),
    [],
  );
});

test('short slowdowns and a single stall do not trigger rebalancing', () => {
  assert.equal(
    simulate((rank, seconds) => (rank === 1 && seconds % 5 < 1 ? 3 : 1), { remainingMs: 60_000 }),
    [],
  );
  assert.equal(
    simulate((rank, seconds) => (rank === 1 && seconds > 9 && seconds < 10 ? 50 : 1), {
      remainingMs: 60_000,
    }),
    [],
  );
});

test('a long job sits out a slowdown of several seconds', () => {
  assert.equal(
    simulate((rank, seconds) => (seconds > 20 && seconds < 26 ? halfSpeed(rank) : 1), {
      remainingMs: 600_000,
    }),
    [],
  );
});

test('rebalancing is skipped if it costs more than it would save', () => {
  assert.equal(simulate(halfSpeed, { iterations: 20 }), []);
  assert.equal(simulate(halfSpeed, { iterations: 20, networkMs: 5000 }), []);
  assert.equal(simulate(halfSpeed, { costMs: 150_000 }), []);
});

test('a host that recovers gets its partitions back', () => {
  assert.equal(
    listShares((rank, seconds) => (seconds < 60 ? halfSpeed(rank) : 1)),
    [
      [11, 5],
      [8, 8],
    ],
  );
});

test('rebalancing does not keep oscillating if the slow host alternates', () => {
  const moves = simulate((rank, seconds) => (Math.floor(seconds / 10) % 2 === rank ? 2 : 1), {
    remainingMs: 60_000,
  });
  assert.ok(moves.length <= 4 && moves.every(({ seconds }) => seconds < 60), JSON.stringify(moves));
});

test('partition assignments respect memory and thread counts', () => {
  assert.equal(listShares(halfSpeed, { capacities: [10.5, 16] }), [[10, 6]]);
  assert.equal(
    listShares((rank) => 1 + 99 * rank, { threads: [2, 2] }),
    [[14, 2]],
  );
  assert.equal(simulate(halfSpeed, { threads: [8, 8] }), []);
  assert.equal(listShares(halfSpeed, { threads: [1, 1, 1], shares: [5, 5, 5] }), [[6, 3, 6]]);
});

test('progress gives the latest pace, the mean once complete, and the remaining time', () => {
  const meter = new ProgressMeter();
  const paces = [
    [1, 100],
    [3, 120],
    [4, 160],
    [4, 160],
    [10, 235],
    [1, 300],
    [2, 305],
  ].map(([done = 0, atMs = 0]) => {
    meter.add({ done, total: 10, atMs });
    return meter.takePace();
  });
  assert.equal(paces, [0, 10, 40, 0, 15, 0, 5]);
  assert.is(meter.remainingMs, 40);
});

test('the message names the host whose share changes most', () => {
  const { text } = describeMove({ before: [8, 8], shares: [11, 5], speeds: [1, 0.5] }, { pass: 7 });
  assert.is(
    text,
    "rebalancing after pass 7: rank 1 runs at 50% of the fastest host's speed; its share of the rows goes from 50% to 31%",
  );
  const move = { before: [6, 5, 5], shares: [8, 0, 8], speeds: [1, 1, 1] };
  assert.match(describeMove(move, { pass: 7 }, [0, 2, 3]).text, 'waiting for rank 2 takes longer');
});

test.run();
