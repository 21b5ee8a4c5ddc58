// Storms: random faults over random packets, hundreds of seeds.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { noFaults, type FaultPlan } from '../../../src/engine/simulator/faults.ts';
import { parseNetworkFaults } from '../../../src/engine/simulator/options.ts';
import { createVirtualNetwork } from '../../../src/engine/simulator/virtual-network.ts';
import { VirtualTime } from '../../../src/engine/simulator/virtual-time.ts';
import * as planted from '../../helpers/planted.ts';
import { storm, type StormOptions } from '../../helpers/storm.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { formatMessage } from '../../../src/base/message.ts';

test('simulated network: delivery is exactly once and in order, or the peer is lost', () => {
  const total = { packets: 0, losses: 0, reconnects: 0 };
  const seeds = fuzz({ seeds: 200, quickSeeds: 100 }, (seed) => {
    const { findings, packets, losses, reconnects, last } = storm(seed);
    total.packets += packets;
    total.losses += losses;
    total.reconnects += reconnects;
    if (findings.length > 0) assert.unreachable([...last, ...findings].join('\n'));
  });
  if (seeds < 100) return;
  assert.ok(total.packets > 50 * seeds, `packets arrive: ${total.packets}`);
  assert.ok(total.losses > seeds / 10, `hosts are lost: ${total.losses}`);
  assert.ok(total.reconnects > seeds, `connections are replaced: ${total.reconnects}`);
});

test('simulated network: the seed determines the trace', () => {
  const hashes = new Set<string>();
  for (let seed = 1; seed <= 30; seed++) {
    const { hash, events } = storm(seed);
    const again = storm(seed);
    assert.is(again.hash, hash, `SEED=${seed}`);
    assert.is(again.events, events, `SEED=${seed}`);
    hashes.add(hash);
  }
  assert.is(hashes.size, 30);
});

/** Each with the words that the checkers find for it. */
const canaries: readonly (readonly [string, StormOptions, RegExp])[] = [
  ['a session delivers twice', { createSession: planted.deliversTwice }, /came again/],
  ['a session skips a packet', { createSession: planted.skipsOne }, /came, packets|arrived, none/],
  [
    'a session ignores incarnations',
    { createSession: planted.ignoresIncarnations },
    /new life|came again/,
  ],
  [
    'a session ignores backpressure',
    { createSession: planted.ignoresBackpressure },
    /the limit is/,
  ],
  ['a session gives up early', { createSession: planted.givesUpEarly }, /nothing happened to it/],
  [
    'a session does not report a lost peer',
    { createSession: planted.losesInSilence },
    /never told/,
  ],
  ['a network breaks order', { meddle: planted.breaksOrder }, /did not/],
  ['a network changes bytes', { meddle: planted.changesBytes }, /other bytes/],
];

for (const [name, options, words] of canaries) {
  test(`simulated network: checkers detect an injected bug (${name})`, () => {
    for (let seed = 1; seed <= 300; seed++) {
      const findings = storm(seed, options).findings;
      if (findings.some((finding) => words.test(finding))) return;
    }
    assert.unreachable('300 seeds, and nothing was found');
  });
}

test('simulated network: a graceful close delivers all packets and is not a peer loss', () => {
  const resets = Array.from({ length: 40 }, (_, i) => ({ a: 0, b: 1, atMs: 80 + 7 * i }));
  const faults = { ...parseNetworkFaults({ latency: '2ms', jitter: '5ms' }, 2), resets };
  for (let seed = 1; seed <= 50; seed++) {
    const time = new VirtualTime({ eventsMax: 100_000 });
    const network = createVirtualNetwork({ size: 2, seed, time, faults });
    const arrived: unknown[] = [];
    const hosts = [0, 1].map((rank) =>
      network.open(rank, {
        packet: (_, { header }) => {
          if (arrived.push(header) === 50) network.host(1)?.close();
        },
        onDrain: () => undefined,
        lost: (_, { message }) => assert.unreachable(`SEED=${seed}: ${formatMessage(message)}`),
      }),
    );
    const [sender] = hosts;
    time.scheduleAt(90, 'send', () => {
      for (let n = 0; n < 50; n++) sender?.send(1, { header: n, payload: new Uint8Array(n) });
      sender?.close();
    });
    time.runUntilIdle();
    assert.equal(arrived, [...arrived.keys()], `SEED=${seed}`);
    assert.is(arrived.length, 50, `SEED=${seed}: ${network.trace.last().join('\n')}`);
    const phases = hosts.map((host) => host.phase(1 - host.rank));
    assert.equal(phases, ['closed', 'closed'], `SEED=${seed}`);
  }
});

/** Sends `bytes` from host 0 to host 1 and returns when they are there, in virtual ms. */
function arrivalMs(faults: FaultPlan, sizes: readonly number[]): readonly number[] {
  const time = new VirtualTime();
  const network = createVirtualNetwork({ size: 2, seed: 1, time, faults });
  const at: number[] = [];
  const quiet = { packet: () => undefined, onDrain: () => undefined, lost: () => undefined };
  const sender = network.open(0, quiet);
  network.open(1, { ...quiet, packet: () => at.push(time.nowMs - startMs) });
  time.runUntil(500);
  const startMs = time.nowMs;
  for (const bytes of sizes) sender.send(1, { header: 0, payload: new Uint8Array(bytes) });
  time.runUntilIdle();
  return at;
}

const near = (value: number | undefined, expected: number, share: number) =>
  assert.ok(Math.abs((value ?? NaN) - expected) <= share * expected, `${value}, not ${expected}`);

test('simulated network: delivery time follows from latency and bandwidth', () => {
  near(arrivalMs(parseNetworkFaults({ latency: '3ms' }, 2), [0])[0], 3, 0.01);
  const gigabit = parseNetworkFaults({ latency: '1ms', bandwidth: '1gbit' }, 2);
  const [first, second] = arrivalMs(gigabit, [12_500_000, 12_500_000]);
  near(first, 101, 0.05);
  near(second, 201, 0.05);
});

test('simulated network: packet loss lowers throughput, but all data arrives', () => {
  const lossy = parseNetworkFaults({ latency: '1ms', bandwidth: '10gbit', loss: '1%' }, 2);
  const sizes = Array.from({ length: 100 }, () => 100_000);
  const at = arrivalMs(lossy, sizes);
  assert.is(at.length, sizes.length);
  // Mathis et al.: 1460 B / 2 ms · 1.22 / √0.01 ≈ 8.9 MB/s, independent of the line's capacity.
  near(at.at(-1), 10_000_000 / 8906, 0.1);
});

test('simulated network: a straggler is slower by its factor, and a frozen host catches up', () => {
  const once = arrivalMs(noFaults, [5_000_000])[0] ?? NaN;
  near(arrivalMs(parseNetworkFaults({ straggler: '3x' }, 2), [5_000_000])[0], 3 * once, 0.01);
  const freeze = { rank: 1, fromMs: 500, untilMs: 700, factor: Infinity };
  const frozen = { ...noFaults, slowdowns: [freeze] };
  near(arrivalMs(frozen, [0, 0])[1], 200, 0.01);
});

test.run();
