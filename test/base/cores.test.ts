// The default number of threads on machines with fast and slow cores.
import { availableParallelism } from 'node:os';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parsePerformanceCores, usefulCores, chooseCoreCount } from '../../src/base/cores.ts';
import { defaultThreads } from '../../src/base/threads.ts';

test('cores: picks the count with the best throughput under an equal split of work', () => {
  for (const [speeds, count] of [
    [[1024], 1],
    [[1024, 1024, 1024, 1024], 4],
    [[446, 446, 446, 446, 1024, 1024], 6],
    [[446, 446, 1024, 1024], 2],
    [[512, 1024, 512, 1024], 4],
    [[100, 900, 1000, 900, 100], 3],
  ] as const) {
    assert.is(chooseCoreCount(speeds), count, speeds.join(' '));
  }
});

const sysctl = (...levels: readonly (readonly [string | undefined, number])[]) =>
  [
    `hw.ncpu: ${levels.reduce((sum, [, cores]) => sum + cores, 0)}`,
    ...levels.flatMap(([name, cores], level) => [
      `hw.perflevel${level}.physicalcpu: ${cores}`,
      `hw.perflevel${level}.logicalcpu: ${cores}`,
      ...(name === undefined ? [] : [`hw.perflevel${level}.name: ${name}`]),
    ]),
    'hw.memsize: 17179869184',
  ].join('\n');

test('cores: efficiency cores are excluded on Apple silicon', () => {
  assert.is(parsePerformanceCores(sysctl(['Performance', 8], ['Efficiency', 2])), 8);
  assert.is(parsePerformanceCores(sysctl(['Super', 6], ['Performance', 12])), 18);
  assert.is(parsePerformanceCores(sysctl([undefined, 4], [undefined, 4])), 4);
  assert.is(parsePerformanceCores(sysctl()), undefined, 'one kind of cores');
});

test('cores: the count is between 1 and availableParallelism()', () => {
  assert.ok(usefulCores() >= 1 && usefulCores() <= availableParallelism());
  assert.ok(defaultThreads() <= usefulCores());
});

test.run();
