// The rounds of replicated tables as pure logic: which rows are due, and the exchange under any order of messages.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import {
  ReplicaExchange,
  type ExchangeInput,
  type ExchangeOutput,
} from '../../../src/engine/parameter-server/replicas/exchange.ts';
import {
  chooseLag,
  choosePeriod,
  computeBound,
  countPinnedRows,
  findChunkOwner,
  groupClasses,
  planRound,
  type RoundSchedule,
} from '../../../src/engine/parameter-server/replicas/rounds.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { pickOne } from '../../helpers/ps-plan.ts';

test('choosePeriod: about √n / 2 exchanges for n uses, within the pass and the cap', () => {
  assert.equal(
    [Infinity, 2 ** 14, 1024, 900, 64, 4, 1, 0].map((uses) => choosePeriod(uses, 64)),
    [1, 1, 4, 4, 16, 64, 64, 64],
  );
  assert.equal([choosePeriod(0, 50), choosePeriod(0, 50, 7), choosePeriod(0, 1)], [50, 7, 1]);
  assert.is(choosePeriod(1024, 64, 7), 4);
});

test('groupClasses: joins neighbours of equal periods, also across empty groups', () => {
  const groups = [
    { rows: 0, period: 1 },
    { rows: 3, period: 2 },
    { rows: 0, period: 4 },
    { rows: 2, period: 2 },
    { rows: 1, period: 8 },
  ];
  assert.equal(groupClasses(groups), [
    { first: 0, last: 5, period: 2 },
    { first: 5, last: 6, period: 8 },
  ]);
});

test('chooseLag, computeBound: the lag is half the staleness, and adds to a period', () => {
  assert.equal([1, 2, 3, 4, 5].map(chooseLag), [1, 1, 2, 2, 3]);
  assert.equal([computeBound(1, 1), computeBound(8, 1), computeBound(8, 3)], [1, 8, 10]);
});

test('countPinnedRows: 1024 rows, or all that are due in every round', () => {
  const count = (rows: number, period: number, others: number) =>
    countPinnedRows(
      groupClasses([
        { rows, period },
        { rows: others, period: 8 },
      ]),
    );
  assert.equal(
    [count(5, 1, 4), count(5, 1, 4000), count(3000, 1, 4000), count(3000, 2, 4000)],
    [9, 1024, 3000, 1024],
  );
});

function drawSchedule(prng: Prng): RoundSchedule {
  const passClocks = 1 + prng.below(40);
  const cap = pickOne(prng, [Infinity, 1 + prng.below(12)]);
  const tables = upTo(1 + prng.below(3)).map((i) => {
    const groups = [Infinity, 4096, 200, 30, 5, 0].map((uses) => ({
      rows: Number(uses === 200) + prng.below(pickOne(prng, [1, 4, 60])),
      period: choosePeriod(uses, passClocks, cap),
    }));
    const recordBytes = pickOne(prng, [3, 70, 5000, 40_000, 300_000]);
    const rows = sumBy(groups, (group) => group.rows);
    const pinned = pickOne(prng, [rows, 1 + prng.below(rows)]);
    return { id: 2 * i, recordBytes, classes: groupClasses(groups), pinned };
  });
  const clocks = 1 + prng.below(3 * passClocks);
  return { tables, passClocks, clocks, hosts: 2 + prng.below(8), barrier: prng.below(2 * clocks) };
}

/** The rounds that have each position of a table, with repetitions. */
function listRounds(schedule: RoundSchedule): ReadonlyMap<number, readonly number[][]> {
  const rounds = new Map(
    schedule.tables.map(({ id, classes }) => [
      id,
      upTo(classes.at(-1)!.last).map((): number[] => []),
    ]),
  );
  for (const round of upTo(schedule.clocks))
    for (const { table, first, count } of planRound(schedule, round).flat())
      for (const i of upTo(count)) rounds.get(table)![first + i]!.push(round);
  return rounds;
}

test('planRound: a row is due once in each period, and before a pass, a barrier and the end', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 1));
    const { tables, clocks, passClocks, barrier } = schedule;
    const isFull = (round: number) =>
      (round + 1) % passClocks === 0 || round + 1 === clocks || round + 1 === barrier;
    const [full, rounds] = [upTo(clocks).filter(isFull), listRounds(schedule)];
    for (const { id, classes } of tables)
      for (const { first, last, period } of classes)
        for (const due of rounds.get(id)!.slice(first, last)) {
          const gaps = due.map((round, i) => round - (due[i - 1] ?? -1));
          assert.ok(Math.min(...gaps) > 0, 'no row is twice in a round');
          assert.ok(Math.max(...gaps) <= period, `${due.join()} for period ${period}`);
          assert.equal(due.filter(isFull), full);
          const extra = due.length - full.length;
          assert.ok(extra <= Math.ceil(clocks / passClocks) * Math.ceil((passClocks - 1) / period));
        }
  });
});

test('planRound: a pinned position always goes to the same owner, in a segment of pinned ones', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 4));
    const pinned = new Map(schedule.tables.map((table) => [table.id, table.pinned]));
    const owners = new Map<string, number>();
    for (const round of upTo(schedule.clocks))
      planRound(schedule, round).forEach((segments, chunk) => {
        const owner = findChunkOwner(chunk, schedule.hosts);
        for (const { table, first, count } of segments) {
          if (first >= pinned.get(table)!) continue;
          assert.ok(first + count <= pinned.get(table)!, 'only pinned positions have a history');
          for (const key of upTo(count).map((i) => `position ${first + i} of table ${table}`)) {
            assert.is(owner, owners.get(key) ?? owner, key);
            owners.set(key, owner);
          }
        }
      });
    assert.is(owners.size, sumBy([...pinned.values()], Number));
  });
});

function measureChunks(schedule: RoundSchedule, round: number): readonly number[] {
  const rowBytes = new Map(schedule.tables.map(({ id, recordBytes }) => [id, recordBytes]));
  return planRound(schedule, round).map((chunk) =>
    sumBy(chunk, ({ table, count }) => count * rowBytes.get(table)!),
  );
}

test('planRound: chunks are within the limit but for one row', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 2));
    const rowBytes = Math.max(...schedule.tables.map(({ recordBytes }) => recordBytes));
    for (const round of upTo(schedule.clocks)) {
      const largest = Math.max(...measureChunks(schedule, round));
      assert.ok(largest <= limits.replicaChunkBytesMax + rowBytes, `a chunk of ${largest} bytes`);
    }
  });
});

test('planRound: a round has no more chunks than its rows or the pinned ones need, and at least one', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 2));
    const pinnedBytes = sumBy(schedule.tables, ({ pinned, recordBytes }) => pinned * recordBytes);
    for (const round of upTo(schedule.clocks)) {
      const sizes = measureChunks(schedule, round);
      const needed = Math.max(pinnedBytes, sumBy(sizes, Number)) / limits.replicaChunkBytesMin;
      assert.ok(sizes.length > 0 && sizes.length <= Math.ceil(needed), sizes.join());
    }
  });
  const tables = [
    { id: 0, recordBytes: 9, classes: [{ first: 0, last: 5, period: 4 }], pinned: 5 },
  ];
  assert.equal(planRound({ tables, passClocks: 4, clocks: 4, hosts: 2 }, 0), [[]]);
});

type Event = { readonly from: number; readonly to: number; readonly input: ExchangeInput };

/** Delivers clocks and messages in a random order, one host's much later, and checks each output against the history. */
function runExchange(prng: Prng): void {
  const [size, firstClock, perLink] = [2 + prng.below(4), 5 * prng.below(2), 1 + prng.below(3)];
  const counts = upTo(6).map(() => 1 + prng.below(pickOne(prng, [2, 40])));
  const countChunks = (round: number) => counts[round - firstClock]!;
  const [ranks, slow] = [upTo(size), prng.below(size + 1)];
  const config = { size, firstClock, window: perLink * size, countChunks };
  const hosts = ranks.map((rank) => new ReplicaExchange({ ...config, rank }));
  const [finished, advanced] = [ranks.map(() => firstClock), ranks.map(() => firstClock)];
  const history = new Set<string>();
  const events: Event[] = ranks.flatMap((to) =>
    counts.map((_, i) => ({ from: to, to, input: { kind: 'clock', clock: firstClock + i + 1 } })),
  );
  const send = (from: number, to: number, input: ExchangeInput) => {
    events.push({ from, to, input });
    const onLink = events.filter((e) => e.from === from && e.to === to);
    const queued = onLink.filter((e) => e.input.kind === input.kind).length;
    assert.ok(queued <= perLink, `${queued} chunks on a link, for a limit of ${perLink}`);
  };
  const carryOut = (rank: number, output: ExchangeOutput) => {
    const has = (kind: string, host: number, round: number, chunk: number) =>
      history.has(`${kind} ${host} ${round} ${chunk}`);
    if (output.kind === 'advance') {
      const round = advanced[rank]!++;
      assert.is(output.clock, round + 1);
      return assert.ok(upTo(countChunks(round)).every((i) => has('apply', rank, round, i)));
    }
    const { kind, round, chunk } = output;
    assert.not.ok(has(kind, rank, round, chunk), `${kind} happens once`);
    assert.ok(round === advanced[rank] && round < finished[rank]!, 'in the current round');
    history.add(`${kind} ${rank} ${round} ${chunk}`);
    if (output.kind === 'pack') {
      if (output.owner !== rank) send(rank, output.owner, { kind: 'deltas', round, chunk });
    } else if (kind === 'merge') {
      assert.ok(ranks.every((from) => has(from === rank ? 'pack' : 'got', from, round, chunk)));
      for (const to of ranks) if (to !== rank) send(rank, to, { kind: 'merged', round, chunk });
    } else assert.is(ranks.filter((owner) => has('merge', owner, round, chunk)).length, 1);
  };
  while (events.length > 0) {
    const i = prng.below(events.length);
    if (events[i]!.to === slow && prng.below(20) > 0) continue;
    const { from, to, input } = events.splice(i, 1)[0]!;
    if (input.kind === 'clock') finished[to] = Math.max(finished[to]!, input.clock);
    if (input.kind === 'deltas') history.add(`got ${from} ${input.round} ${input.chunk}`);
    for (const output of hosts[to]!.step(input)) carryOut(to, output);
  }
  for (const rank of ranks) {
    assert.is(advanced[rank], firstClock + counts.length, hosts[rank]!.toString());
    assert.is(hosts[rank]!.clock, advanced[rank]);
  }
}

test('ReplicaExchange: in any order of messages, each chunk is merged once, and queues are bounded', () => {
  fuzz({ seeds: 200 }, (seed) => void runExchange(createPrng(seed, 3)));
});

test('ReplicaExchange: messages that break the protocol fail an assertion', () => {
  const step = (...inputs: ExchangeInput[]) => {
    const config = { rank: 1, size: 2, firstClock: 0, window: 4, countChunks: () => 3 };
    const exchange = new ReplicaExchange(config);
    return () => inputs.forEach((input) => exchange.step(input));
  };
  const merged = { kind: 'merged', round: 0, chunk: 0 } as const;
  assert.throws(step({ kind: 'deltas', round: 2, chunk: 1 }), /one round ahead/);
  assert.throws(step({ kind: 'deltas', round: 0, chunk: 0 }), /to the owner/);
  assert.throws(step(merged), /this host's deltas/);
  assert.throws(step({ kind: 'clock', clock: 1 }, merged, merged), /this host's deltas/);
});

test.run();
