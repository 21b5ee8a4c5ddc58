// Randomized restart tests.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { RestartMachine } from '../../../src/jobs/launcher/restart-machine.ts';
import { fuzz } from '../../helpers/fuzz.ts';
import { some } from '../../helpers/long.ts';
import { fuzzRestarts, type Planted } from '../../helpers/restarts-fuzz.ts';

test('simulated launches: any kill gives the same result or an explained failure', () => {
  const total = { restarts: 0, finished: 0 };
  const seeds = fuzz({ seeds: 1000, quickSeeds: 200 }, (seed) => {
    const { findings, restarts, code, trace } = fuzzRestarts(seed);
    total.restarts += restarts;
    if (code === 0) total.finished += 1;
    if (findings.length > 0) assert.unreachable([...trace, ...findings].join('\n'));
  });
  if (seeds < 100) return;
  assert.ok(total.restarts > seeds / 4, `launches begin again: ${total.restarts}`);
  assert.ok(total.finished > seeds / 4, `launches finish: ${total.finished}`);
});

test('simulated launches: a spare replaces a host that freezes at startup, without any restart allowed', () => {
  const { findings, restarts, code, trace } = fuzzRestarts(803_005_702);
  assert.match(trace[0]!, '"restartsMax":0');
  assert.equal([findings, restarts, code], [[], 1, 0]);
});

/** Forgets with each restart that there was one. */
function forgetful(config: ConstructorParameters<typeof RestartMachine>[0]) {
  let machine = new RestartMachine(config);
  return {
    step(input: Parameters<RestartMachine['step']>[0]) {
      const outputs = machine.step(input);
      const isNew = outputs.some(({ kind }) => kind === 'restart');
      if (!isNew) return outputs;
      machine = new RestartMachine(config);
      return [
        ...outputs.filter(({ kind }) => kind !== 'start'),
        ...machine.step({ kind: 'begin' }),
      ];
    },
  };
}

/** Hears no signal. */
function deaf(config: ConstructorParameters<typeof RestartMachine>[0]) {
  const machine = new RestartMachine(config);
  return {
    step: (input: Parameters<RestartMachine['step']>[0]) =>
      input.kind === 'signal' ? [] : machine.step(input),
  };
}

const bugs: readonly (readonly [name: string, planted: Planted, words: RegExp])[] = [
  ['checkpoints omit the state of other hosts', { gathers: false }, /^the result is/],
  ['unlimited restarts', { machine: forgetful }, /restarts$|does not end/],
  ['an ignored signal', { machine: deaf }, /stopped (?:begins again|goes on)/],
];

for (const [name, planted, words] of some(bugs, 2)) {
  test(`simulated launches: an injected bug is detected (${name})`, () => {
    const isFound = (seed: number) =>
      fuzzRestarts(seed, planted).findings.some((line) => words.test(line));
    assert.ok(Array.from({ length: 100 }, (_, i) => i + 1).some(isFound), 'in none of 100 seeds');
  });
}

test.run();
