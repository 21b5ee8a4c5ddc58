// The collectives between runs, over the mailboxes' dispatchers: their results, and what they cost a host.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  allReduceBits,
  allReduceList,
  allReduceSums,
  collective,
  type Communicator,
} from '../../../src/base/collective.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { singleHostWorld, type World } from '../../../src/base/world.ts';
import { scanHosts } from '../../../src/models/core/parallel/host-scan.ts';
import { connectDispatchers } from '../../helpers/host-traffic.ts';

/** The results by rank, and the most that a host has sent. */
async function measure<T>(size: number, body: (world: World) => Promise<T>) {
  const [messages, bytes] = [upTo(size).fill(0), upTo(size).fill(0)];
  const dispatchers = connectDispatchers(size, (_, from, __, length) => {
    messages[from]! += 1;
    bytes[from]! += length;
  });
  const common = { ...singleHostWorld(1), size, threads: upTo(size).fill(1) };
  const results = await Promise.all(
    dispatchers.map((own, rank) => body({ ...common, rank, allGather: own.gather.bind(own) })),
  );
  return { results, messages: Math.max(...messages), bytes: Math.max(...bytes) };
}

const measureCollective = <T>(
  size: number,
  body: (world: World, comm: Communicator) => Promise<T>,
) => measure(size, (world) => collective(world, 'test', (comm) => body(world, comm)));

for (const [size, packets] of [
  [4, 3],
  [16, 8],
  [64, 14],
  [256, 30],
] as const) {
  test(`all-gather: a host sends ${packets} packets in a round of ${size} hosts`, async () => {
    const { results, messages } = await measureCollective(size, ({ rank }, comm) =>
      comm.allGather(rank),
    );
    for (const ranks of results) assert.equal(ranks, upTo(size));
    assert.is(messages, packets);
  });
}

test('collective: a failure after its last round reaches all hosts, and only then is there a closing round', async () => {
  const { results, messages } = await measure(4, (world) =>
    collective(world, 'test', async (comm) => {
      await comm.allGather(0);
      if (world.rank === 2) throw new SystemError('ERR_DATA', 'bad row');
    }).catch(({ code }: SystemError) => code),
  );
  assert.equal([new Set(results), messages], [new Set(['ERR_DATA']), 2 * 3]);
  const short = await measureCollective(4, (world, comm) =>
    allReduceSums(world, comm, new Float64Array(10)),
  );
  assert.is(short.messages, 3);
});

test('broadcast: deferred values share a round, and a failure between them reaches all hosts', async () => {
  const prng = createPrng(1);
  for (const trial of upTo(60)) {
    const steps = upTo(1 + prng.below(6)).map(
      () => ['deferred', 'sent', 'gathered'][prng.below(3)],
    );
    const [failing, failsAt] = [prng.below(3), prng.below(2 * steps.length + 2)];
    // A long value is scattered.
    const getValue = (step: number) => `${step}`.repeat(trial % 10 === 0 ? 50_000 : 1);
    const body = async ({ rank }: World, comm: Communicator) => {
      for (const step of upTo(steps.length + 1)) {
        if (rank === failing && step === failsAt) throw new SystemError('ERR_DATA', 'bad row');
        const [kind, root] = [steps[step], rank === 0 ? { value: getValue(step) } : undefined];
        if (kind === 'gathered') assert.equal(await comm.allGather(rank), [0, 1, 2]);
        else if (kind)
          assert.is(
            await comm.broadcast(root, { isDeferred: kind === 'deferred' }),
            getValue(step),
          );
      }
      return 'done';
    };
    const { results, messages } = await measure(3, (world) =>
      collective(world, 'test', (comm) => body(world, comm)).catch(({ code }: SystemError) => code),
    );
    const fails = failsAt <= steps.length;
    assert.equal(new Set(results), new Set([fails ? 'ERR_DATA' : 'done']), steps.join());
    const rounds = steps.filter(
      (kind, i) => kind !== 'deferred' || (steps[i + 1] ?? 'gathered') === 'gathered',
    );
    if (!fails && trial % 10 > 0) assert.is(messages, 2 * (rounds.length + 1), steps.join());
  }
});

test('collective: successive rounds have different names, also in copies of a world', async () => {
  const names: string[] = [];
  await measure(2, async (world) => {
    const allGather: World['allGather'] = (name, ...rest) => {
      if (world.rank === 0) names.push(name);
      return world.allGather(name, ...rest);
    };
    for (const i of upTo(3))
      await collective({ ...world, allGather }, 'test', (comm) => comm.allGather(i));
  });
  assert.ok(names.length === 3 && names.every((name, i) => name !== names[i - 1]), names.join());
});

test('scan: a host sends one packet along the chain, and the total takes three rounds', async () => {
  const { results, messages } = await measure(16, (world) =>
    scanHosts(world, 1001, (sums) => sums.forEach((_, i) => (sums[i]! += i))),
  );
  const multiples = (factor: number) => Float64Array.from(upTo(1001), (i) => factor * i);
  results.forEach((sums, rank) =>
    assert.equal(sums, { before: multiples(rank), total: multiples(16) }),
  );
  assert.is(messages, 1 + 3 * 8);
});

test('scan: the failure of one host reaches all', async () => {
  const { results } = await measure(11, (world) =>
    scanHosts(world, 1, () => {
      if (world.rank === 7) throw new SystemError('ERR_DATA', 'bad row');
    }).catch(({ code }: SystemError) => code),
  );
  assert.equal(new Set(results), new Set(['ERR_DATA']));
});

test('scan and all-reduce: a host sends a long vector about twice', async () => {
  const length = 50_000;
  const scan = await measure(16, (world) => scanHosts(world, length, () => undefined));
  const sums = await measureCollective(16, (world, comm) =>
    allReduceSums(world, comm, new Float64Array(length)),
  );
  for (const { bytes } of [scan, sums]) assert.ok(bytes <= 2 * 8 * length, `${bytes}`);
});

test('all-reduce: sums, bits and lists are merged in rank order, also with fewer cells than hosts', async () => {
  const ranks = upTo(11);
  for (const indices of [0, 3, 100].map(upTo)) {
    const { results } = await measureCollective(11, async (world, comm) => {
      const sums = Float64Array.from(indices, (i) => i / (1 + world.rank));
      const bits = Uint8Array.from(indices, (i) => i & (1 << world.rank));
      const items = indices.map((i) => [i + world.rank]);
      await allReduceSums(world, comm, sums);
      await allReduceBits(world, comm, bits);
      const lists = await allReduceList(world, comm, { items, merge: (all) => all.flat() });
      return { sums: [...sums], bits: [...bits], lists };
    });
    const sums = indices.map((i) => sumBy(ranks, (rank) => i / (1 + rank)));
    const lists = indices.map((i) => ranks.map((rank) => i + rank));
    for (const result of results) assert.equal(result, { sums, bits: indices, lists });
  }
});

test.run();
