// The parameter server over simulated hosts: planted bugs that have to be found, and the same bits
// on any number of hosts. The seeds of the fuzz are in cluster-seeds.test.ts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseNetworkFaults } from '../../../src/engine/simulator/options.ts';
import { deliversTwice, skipsOne } from '../../helpers/planted.ts';
import { fuzzCluster, runPlan, type FuzzOptions } from '../../helpers/ps-fuzz.ts';
import { drawPlan, type FuzzPlan } from '../../helpers/ps-plan.ts';
import * as planted from '../../helpers/ps-planted.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { all } from '../../helpers/long.ts';

test('simulated cluster: the seed determines the trace', () => {
  const hashes = new Set<string>();
  for (let seed = 1; seed <= (all ? 8 : 3); seed++) {
    const { hash, events } = fuzzCluster(seed);
    const again = fuzzCluster(seed);
    assert.is(again.hash, hash, `SEED=${seed}`);
    assert.is(again.events, events, `SEED=${seed}`);
    hashes.add(hash);
  }
  assert.is(hashes.size, all ? 8 : 3);
});

/** Each with the words that the checkers find for it. */
const canaries: readonly (readonly [string, FuzzOptions, RegExp])[] = [
  ['reads are answered a clock early', { machines: planted.answersEarly }, /it has at least/],
  [
    'the fastest clock is used instead of the slowest',
    { machines: planted.takesTheFastest },
    /it has at least/,
  ],
  ['a batch is applied twice', { machines: planted.appliesTwice }, /final sums|more than/],
  ['a batch is delivered twice', { createSession: deliversTwice }, /arrive once and in order/],
  ['a batch is lost with its connection', { createSession: skipsOne }, /once and in order/],
  [
    'a confirmation is lost',
    { machines: planted.losesConfirmations },
    /more than|no event is left/,
  ],
  ['a replay is forgotten', { machines: planted.forgetsReplay }, /its own increments alone/],
  ['a batch is released early', { machines: planted.releasesEarly }, /its own increments alone/],
  ['half a batch counts as whole', { machines: planted.countsHalves }, /at least|more than|ends/],
  ['changed rows are forgotten', { machines: planted.forgetsDirtyRows }, /it has at least/],
  ['applied on arrival', { machines: planted.appliesOnArrival }, /more than the/],
];

/** Seeds that expose the rarer bugs. The search starts there, and continues if a change moves the bug to other seeds. */
const firstSeeds: Readonly<Record<string, number>> = {
  'reads are answered a clock early': 198,
  'a batch is delivered twice': 7,
  'a batch is lost with its connection': 20,
};

for (const [name, options, words] of canaries) {
  test(`simulated cluster: checkers detect an injected bug (${name})`, () => {
    const first = firstSeeds[name] ?? 1;
    for (let seed = first; seed < first + 300; seed++) {
      if (fuzzCluster(seed, options).findings.some((finding) => words.test(finding))) return;
    }
    assert.unreachable('300 seeds, and nothing was found');
  });
}

const ways = [[1], [3], [1, 2], [2, 1, 1], [1, 3, 2, 1], [3, 1, 1, 2, 1], [1, 3, 3, 3, 3]] as const;

/** A bulk-synchronous run whose sums depend on their order, on hosts with `threads` workers. */
function orderedPlan(seed: number, threads: readonly number[]): FuzzPlan {
  const table = { columns: 2, type: 'f32', layout: 'dense' } as const;
  const pushMs = threads.map((_, rank) => 1 + ((rank * 5 + seed) % 4));
  return {
    ...drawPlan(seed),
    threads,
    pushMs,
    partitions: 9,
    clocks: 12,
    consistency: 'bsp',
    staleness: 0,
    barrierEvery: 0,
    prefetches: false,
    exact: false,
    failure: undefined,
    faults: parseNetworkFaults({ jitter: '5ms' }, 5),
    tables: [
      { name: 'own', rows: 9, columns: 1, type: 'i32' },
      { ...table, name: 'dense', rows: 3 },
      { ...table, name: 'rows', rows: 6, columns: 5, access: 'rows' },
      { ...table, name: 'narrow', rows: 5, columns: 1, access: 'none' },
      { ...table, name: 'sparse', rows: 4, layout: 'sparse' },
      { ...table, name: 'sparse rows', rows: 5, columns: 3, layout: 'sparse', access: 'rows' },
    ],
  };
}

/** The tables of all hosts, which are the same; as many as there are hosts. */
function runForTables(seed: number, threads: readonly number[], options: FuzzOptions = {}) {
  const { findings, tables, last } = runPlan(orderedPlan(seed, threads), options);
  if (options.machines === undefined) {
    assert.equal(findings, [], last().join('\n'));
    assert.is(tables.length, threads.length);
  }
  return tables;
}

test('simulated cluster: bulk-synchronous runs are bit-identical on 1 to 5 hosts', () => {
  fuzz({ seeds: 2, quickSeeds: 1, seconds: 10 }, (seed) => {
    const [expected] = runForTables(seed, [2]);
    assert.ok(expected?.every((table) => table.some((byte) => byte !== 0)));
    for (const threads of ways) {
      // Also where the thread of a mailbox pauses after every step.
      for (const options of [{}, { sliceMs: 0 }]) {
        for (const tables of runForTables(seed, threads, options)) {
          assert.equal(tables, expected, `SEED=${seed} threads ${threads.join(' ')}`);
        }
      }
    }
  });
});

test('simulated cluster: applying batches in arrival order breaks bit-identity', () => {
  const [expected] = runForTables(1, [2]);
  const tables = runForTables(1, [1, 3, 2, 1], { machines: planted.appliesOnArrival });
  assert.not.equal(tables[0], expected);
});

test.run();
