// Wide layers whose gradients travel as factors (src/models/nets/factors.ts): the same sums as with weights, fewer bytes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { JobEvent } from '../../../src/jobs/job.ts';
import type { ModelOptions } from '../../../src/models/core/options.ts';
import type { AnyProgram } from '../../../src/engine/program/program.ts';
import type { NetOptions } from '../../../src/models/nets/state.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { createPolicy, type Policy } from '../../../src/engine/parameter-server/freshness.ts';
import { all, some } from '../../helpers/long.ts';
import { a9aJob, fewRows, trainSimulated } from '../../helpers/simulate.ts';

/** The program as if no layer were worth it: every function is told so. */
function withWeights(program: AnyProgram): AnyProgram {
  const plain = (given: { readonly options: NetOptions }) => {
    const { factors: _, ...options } = given.options;
    return Object.create(given, { options: { value: options } }) as object;
  };
  const told = Object.entries(program).map(([name, value]) => {
    if (typeof value !== 'function') return [name, value] as const;
    const act = value as (...all: unknown[]) => unknown;
    // The clock of a barrier comes first.
    const isContext = (one: unknown) => typeof one === 'object' && one !== null && 'options' in one;
    const how = (...all: unknown[]) =>
      act(...all.map((one) => (isContext(one) ? plain(one as { options: NetOptions }) : one)));
    return [name, how] as const;
  });
  return Object.fromEntries<unknown>(told) as unknown as AnyProgram;
}

const data = join(mkdtempSync(join(tmpdir(), 'perpetuum-factors-')), 'a9a');
test.after(() => rmSync(dirname(data), { recursive: true }));
writeFileSync(data, readFileSync(fewRows, 'utf8').split('\n').slice(0, 1000).join('\n'));

const job = (policy: Policy, options: ModelOptions = {}) => ({
  ...a9aJob({ model: 'dnn', options: { layers: '200,96', 'batch-size': 60, ...options } }),
  data: [data],
  passes: 2,
  ...policy,
});

type Simulated = Awaited<ReturnType<typeof trainSimulated>>;
const countBytesSent = ({ runs }: Simulated) =>
  runs.reduce((sum, { bytesSent }) => sum + bytesSent, 0);

const casts = [
  [{ optimizer: 'adam', 'batch-norm': true }, [1, 2]],
  [{ optimizer: 'adam' }, [2, 1]],
  [{ optimizer: 'momentum' }, [1, 1, 1]],
] as const;
for (const [options, threads] of some(casts, 1)) {
  const name = `${Object.values(options).join()}, ${threads.length} hosts`;
  test(`factors: the sums of weights bit by bit, in fewer bytes (${name})`, async () => {
    const said: string[] = [];
    const recordEvent = (event: JobEvent) => event.kind === 'facts' && said.push(event.text);
    // With little patience both go back to the best weights.
    const train = { ...job(createPolicy('bsp'), { ...options, patience: 1 }), passes: 12 };
    const factors = await trainSimulated(train, threads, noFaults, undefined, recordEvent);
    const weights = await trainSimulated(train, threads, noFaults, withWeights);
    assert.is(factors.done.modelHash, weights.done.modelHash);
    assert.ok(factors.done.passes < 12, `${factors.done.passes} passes`);
    const rule = /layer 1, 2: a host has sent about (.*) of factors instead of (.*) of weights/;
    const [, sent = '', instead = ''] = rule.exec(said.join()) ?? [];
    const [few, many] = [countBytesSent(factors), countBytesSent(weights)];
    assert.ok(few < 0.9 * many, `${few} bytes instead of ${many}: ${sent} instead of ${instead}`);
    // Reported bytes are fewer than those on the network: packets have headers, and values are sent back.
    const saved = (parseFloat(instead) - parseFloat(sent)) * 1e6;
    const share = saved / (many - few);
    assert.ok(
      share > 0.5 && share < 1.1,
      `${sent} instead of ${instead}, ${few} instead of ${many}`,
    );
  });
}

test('factors: a run says why weights travel where factors would be fewer bytes', async () => {
  const said: string[] = [];
  const recordEvent = (event: JobEvent) => event.kind === 'facts' && said.push(event.text);
  const train = { ...job(createPolicy('bsp'), { optimizer: 'adarevision' }), passes: 1 };
  await trainSimulated(train, [1, 1], noFaults, undefined, recordEvent);
  assert.match(said.join(), /layer 1, 2: hosts send weights;.* not with --optimizer adarevision/);
});

test('factors: late ones are taken too, whatever the staleness and the network do', async () => {
  const faults = {
    ...noFaults,
    link: { latencyMs: 3, jitterMs: 5, bytesPerMs: 1e6, loss: 0 },
    channel: { lost: 0.02, twice: 0.02, overtaking: 0.1, stale: false },
    resets: [20, 90].map((atMs) => ({ a: 0, b: 1, atMs })),
  };
  for (const staleness of all ? [0, 1, 2, 3, 4, 8] : [4]) {
    const policy = createPolicy(staleness === 0 ? 'bsp' : 'essp', staleness);
    const train = { ...job(policy), passes: 4 };
    const factors = (await trainSimulated(train, [2, 1], faults)).done.objective;
    const weights = (await trainSimulated(train, [2, 1], faults, withWeights)).done.objective;
    // Compared with a loss of 0.69 before the first step.
    const what = `staleness ${staleness}: ${factors} with factors, ${weights} with weights`;
    assert.ok(Math.abs(factors - weights) < 0.05 && factors < 0.4, what);
  }
});

test.run();
