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
  countDisjointTrees,
  favoursFlatTrees,
  findTreeNode,
} from '../../../src/engine/parameter-server/replicas/merge-tree.ts';
import { choosePace, planSpan } from '../../../src/engine/parameter-server/replicas/pace.ts';
import {
  assignPeriods,
  choosePeriod,
  computeBound,
  countHistoryRows,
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

test('assignPeriods: a table is exchanged more often while a clock sends at most 32 KiB', () => {
  const list = (rows: number) => {
    const groups = [256, 4, 0].map((uses) => ({ rows, uses }));
    return assignPeriods(groups, { passClocks: 64, maxPeriod: Infinity, recordBytes: 16 }).map(
      ({ period }) => period,
    );
  };
  assert.equal([1e6, 3000, 100].map(list), [
    [8, 64, 64],
    [2, 16, 64],
    [1, 1, 64],
  ]);
});

test('choosePace, computeBound: the lag is half an explicit staleness, and adds to a period', () => {
  const chooseLag = (staleness: number) =>
    choosePace({ clocks: 128, passClocks: 128, hosts: 2 }, { staleness, isExplicit: true }).lag;
  assert.equal([1, 2, 3, 4, 5].map(chooseLag), [1, 1, 2, 2, 3]);
  assert.equal([computeBound(1, 1), computeBound(8, 1), computeBound(8, 3)], [1, 8, 10]);
});

test('planSpan: two hosts shorten their rounds only at the ends of the run, and 16 hosts after every pass', () => {
  const listRounds = (hosts: number, pass: number) => {
    const shape = { clocks: 384, passClocks: 128, hosts };
    const own = choosePace(shape, { staleness: 1, isExplicit: false });
    const lengths: number[] = [];
    for (let first = 128 * pass; first < 128 * (pass + 1); first += lengths.at(-1))
      lengths.push(planSpan(own, first, own.maxPeriod).last - first);
    return lengths;
  };
  assert.ok(listRounds(2, 1).length <= 9, listRounds(2, 1).join());
  assert.equal([listRounds(2, 0)[0], listRounds(2, 2).slice(-2)], [1, [1, 1]]);
  assert.equal(listRounds(16, 1).slice(-2), [1, 1]);
});

test('countHistoryRows: 1024 rows, or all that are due in every round', () => {
  const count = (rows: number, period: number, others: number) =>
    countHistoryRows(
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
    const historyRows = pickOne(prng, [rows, 1 + prng.below(rows)]);
    return { id: 2 * i, recordBytes, classes: groupClasses(groups), historyRows };
  });
  const clocks = 1 + prng.below(3 * passClocks);
  return { tables, passClocks, clocks, hosts: 2 + prng.below(8), barrier: prng.below(2 * clocks) };
}

const spanClock = (first: number) => ({ first, last: first + 1 });

/** The rounds that have each position of a table, with repetitions. */
function listRounds(schedule: RoundSchedule): ReadonlyMap<number, readonly number[][]> {
  const rounds = new Map(
    schedule.tables.map(({ id, classes }) => [
      id,
      upTo(classes.at(-1)!.last).map((): number[] => []),
    ]),
  );
  for (const round of upTo(schedule.clocks))
    for (const { table, first, count } of planRound(schedule, spanClock(round)).flat())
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

test('planRound: a round of several clocks has the due rows of each, once', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const prng = createPrng(seed, 5);
    const schedule = { ...drawSchedule(prng), clocks: Infinity, barrier: 0 };
    const first = prng.below(3 * schedule.passClocks);
    const clocks = 1 + prng.below(schedule.passClocks - (first % schedule.passClocks));
    const listRows = (span: { first: number; last: number }) =>
      planRound(schedule, span)
        .flat()
        .flatMap(({ table, first, count }) => upTo(count).map((i) => `${table} ${first + i}`));
    const single = upTo(clocks).flatMap((i) => listRows(spanClock(first + i)));
    assert.equal(listRows({ first, last: first + clocks }).sort(), [...new Set(single)].sort());
  });
});

test('planRound: no segment mixes positions with and without a history', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 4));
    const ends = new Map(schedule.tables.map((table) => [table.id, table.historyRows]));
    for (const round of upTo(schedule.clocks))
      for (const { table, first, count } of planRound(schedule, spanClock(round)).flat())
        assert.ok(first >= ends.get(table)! || first + count <= ends.get(table)!);
  });
});

function measureChunks(schedule: RoundSchedule, round: number): readonly number[] {
  const rowBytes = new Map(schedule.tables.map(({ id, recordBytes }) => [id, recordBytes]));
  return planRound(schedule, spanClock(round)).map((chunk) =>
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

test('planRound: a round has no more chunks than its rows need, and at least one', () => {
  fuzz({ seeds: 150 }, (seed) => {
    const schedule = drawSchedule(createPrng(seed, 2));
    for (const round of upTo(schedule.clocks)) {
      const sizes = measureChunks(schedule, round);
      const needed = Math.max(1, sumBy(sizes, Number)) / limits.replicaChunkBytesMin;
      assert.ok(sizes.length > 0 && sizes.length <= Math.ceil(needed), sizes.join());
    }
  });
  const tables = [
    { id: 0, recordBytes: 9, classes: [{ first: 0, last: 5, period: 4 }], historyRows: 5 },
  ];
  assert.equal(planRound({ tables, passClocks: 4, clocks: 4, hosts: 2 }, spanClock(0)), [[]]);
});

test('planRound: beyond the fan-in, more hosts do not cut a round into more chunks', () => {
  const classes = [{ first: 0, last: 50_000, period: 1 }];
  const schedule = {
    tables: [{ id: 0, recordBytes: 40, classes, historyRows: 9 }],
    passClocks: 4,
    clocks: 4,
  };
  assert.equal(
    [8, 16, 64, 257].map((hosts) => planRound({ ...schedule, hosts }, spanClock(0)).length),
    [8, 8, 8, 8],
  );
});

test('on a slow link, every host merges a short chunk of all others', () => {
  const favours = (size: number, roundTripMs: number) => favoursFlatTrees({ size, roundTripMs });
  assert.equal(
    [favours(16, 1), favours(16, 4), favours(32, 50), favours(33, 50)],
    [false, true, true, false],
  );
  const classes = [{ first: 0, last: 2000, period: 1 }];
  const tables = [{ id: 0, recordBytes: 40, classes, historyRows: 9 }];
  const schedule = { tables, passClocks: 4, clocks: 4, hosts: 32, isFlat: true };
  assert.is(planRound(schedule, spanClock(0)).length, 32);
  const roots = upTo(32).map((tree) =>
    upTo(32).findIndex((rank) => findTreeNode(tree, rank, 32, true).children.length === 31),
  );
  assert.equal(roots, upTo(32));
});

test('findTreeNode: shallow trees span all hosts, which take equal turns in them', () => {
  for (const hosts of [2, 3, 8, 9, 10, 13, 16, 18, 27, 64, 73, 74, 101]) {
    const trees = upTo(hosts).map((tree) =>
      upTo(hosts).map((rank) => findTreeNode(5 + tree, rank, hosts)),
    );
    for (const nodes of trees) {
      const visit = (rank: number, depth: number): number[] => {
        const { children } = nodes[rank]!;
        assert.ok(children.length <= 8 && depth <= (hosts <= 9 ? 1 : hosts <= 73 ? 2 : 3));
        assert.ok(children.every((child) => nodes[child]!.parent === rank));
        return [rank, ...children.flatMap((child) => visit(child, depth + 1))];
      };
      const root = nodes.findIndex(({ parent }) => parent === undefined);
      assert.equal(
        visit(root, 0).sort((a, b) => a - b),
        upTo(hosts),
      );
    }
    for (const rank of upTo(hosts)) {
      const children = trees.map((nodes) => nodes[rank]!.children.length);
      assert.is(sumBy(children), hosts - 1);
      assert.ok(sumBy(children.slice(0, countDisjointTrees(hosts))) <= 16, 'also within a round');
    }
  }
});

/** A round for each clock. */
const pace = choosePace(
  { clocks: 16, passClocks: 1, hosts: 2 },
  { staleness: 1, isExplicit: true },
);
const stop = Infinity;

type Event = { readonly from: number; readonly to: number; readonly input: ExchangeInput };

/** Delivers clocks and messages in a random order, one host's much later, and checks each output against the history. */
function runExchange(prng: Prng): void {
  const [size, firstClock, perLink] = [
    pickOne(prng, [2, 3, 4, 5, 11, 19]),
    5 * prng.below(2),
    1 + prng.below(3),
  ];
  const counts = upTo(6).map(() => 1 + prng.below(pickOne(prng, [2, size > 5 ? 12 : 40])));
  const countChunks = (round: number) => counts[round]!;
  const [ranks, slow] = [upTo(size), prng.below(size + 1)];
  const config = {
    size,
    firstClock,
    pace,
    window: perLink * countDisjointTrees(size),
    countChunks: ({ first }: { first: number }) => countChunks(first - firstClock),
  };
  const hosts = ranks.map((rank) => new ReplicaExchange({ ...config, rank }));
  const [finished, advanced] = [ranks.map(() => 0), ranks.map(() => 0)];
  const history = new Set<string>();
  const events: Event[] = ranks.flatMap((to) =>
    counts.map((_, i) => ({
      from: to,
      to,
      input: { kind: 'clock', clock: firstClock + i + 1, stop },
    })),
  );
  const send = (from: number, to: number, input: ExchangeInput) => {
    events.push({ from, to, input });
    const onLink = events.filter((e) => e.from === from && e.to === to);
    const queued = onLink.filter((e) => e.input.kind === input.kind).length;
    // In trees of two levels, a host can be another's parent at either level.
    const limit = size > 9 ? 2 * perLink : perLink;
    assert.ok(queued <= limit, `${queued} chunks on a link, for a limit of ${limit}`);
  };
  const carryOut = (rank: number, output: ExchangeOutput) => {
    const has = (kind: string, host: number, round: number, chunk: number) =>
      history.has(`${kind} ${host} ${round} ${chunk}`);
    if (output.kind === 'advance') {
      const round = advanced[rank]!++;
      assert.is(output.clock, firstClock + round + 1);
      return assert.ok(upTo(countChunks(round)).every((i) => has('applied', rank, round, i)));
    }
    const { kind, round, chunk, node } = output;
    assert.not.ok(has(kind, rank, round, chunk), `${kind} happens once`);
    assert.ok(round === advanced[rank] && round < finished[rank]!, 'in the current round');
    history.add(`${kind} ${rank} ${round} ${chunk}`);
    const deltas = { kind: 'deltas', round, chunk, from: rank } as const;
    if (kind === 'pack') events.push({ from: rank, to: rank, input: deltas });
    else if (kind === 'reduce') {
      assert.ok(has('packed', rank, round, chunk));
      assert.ok(node.children.every((from) => has('got', from, round, chunk)));
      if (node.parent !== undefined) send(rank, node.parent, deltas);
    } else {
      assert.ok(ranks.every((host) => has('reduce', host, round, chunk)));
      for (const to of node.children) send(rank, to, { kind: 'merged', round, chunk });
      events.push({ from: rank, to: rank, input: { kind: 'applied', round, chunk, period: 1 } });
    }
  };
  while (events.length > 0) {
    const i = prng.below(events.length);
    if (events[i]!.to === slow && prng.below(20) > 0) continue;
    const { from, to, input } = events.splice(i, 1)[0]!;
    if (input.kind === 'clock') finished[to] = Math.max(finished[to]!, input.clock - firstClock);
    if (input.kind === 'deltas')
      history.add(`${from === to ? 'packed' : 'got'} ${from} ${input.round} ${input.chunk}`);
    if (input.kind === 'applied') history.add(`applied ${to} ${input.round} ${input.chunk}`);
    for (const output of hosts[to]!.step(input)) carryOut(to, output);
  }
  for (const rank of ranks) {
    assert.is(advanced[rank], counts.length, hosts[rank]!.toString());
    assert.is(hosts[rank]!.clock, firstClock + counts.length);
  }
}

test('ReplicaExchange: in any order of messages, each chunk is merged once, and queues are bounded', () => {
  fuzz({ seeds: 200 }, (seed) => void runExchange(createPrng(seed, 3)));
});

test('ReplicaExchange: messages that break the protocol fail an assertion', () => {
  const step = (...inputs: ExchangeInput[]) => {
    const config = { rank: 1, size: 2, firstClock: 0, pace, window: 4, countChunks: () => 3 };
    const exchange = new ReplicaExchange(config);
    return () => inputs.forEach((input) => exchange.step(input));
  };
  const merged = { kind: 'merged', round: 0, chunk: 0 } as const;
  assert.throws(step({ kind: 'deltas', round: 2, chunk: 1, from: 0 }), /one round ahead/);
  assert.throws(step({ kind: 'deltas', round: 0, chunk: 0, from: 0 }), /to the parent/);
  assert.throws(step(merged), /this host's deltas/);
  const packed = [
    { kind: 'clock', clock: 1, stop },
    { ...merged, kind: 'deltas', from: 1 },
  ] as const;
  assert.not.throws(step(...packed, merged));
  assert.throws(step(...packed, merged, merged), /this host's deltas/);
  assert.throws(step(...packed, { ...merged, kind: 'applied', period: 1 }), /only a merged chunk/);
});

test('ReplicaExchange: a host waits for its missing children, and then for its parent', () => {
  const config = { rank: 1, size: 11, firstClock: 0, pace, window: 4, countChunks: () => 1 };
  const exchange = new ReplicaExchange(config);
  exchange.step({ kind: 'clock', clock: 1, stop });
  const awaited = [1, 9, 10].map((from) => {
    exchange.step({ kind: 'deltas', round: 0, chunk: 0, from });
    return exchange.awaited;
  });
  assert.equal(awaited, [
    { child: 9, parent: undefined },
    { child: 10, parent: undefined },
    { child: undefined, parent: 0 },
  ]);
});

test.run();
