// Merging V8 CPU profiles into one call tree and one timeline.
import type { Profiler } from 'node:inspector';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../../src/base/limits.ts';
import { Stacks } from '../../../../src/engine/runtime/meter/stacks.ts';
import type { Samples } from '../../../../src/engine/runtime/meter/thread-profile.ts';

type Tree = readonly [name: string, url: string, ...children: Tree[]];

/** A profile of a tree whose nodes have their names as ids; a sample a millisecond from `startMs`. */
function createProfile(startMs: number, tree: Tree, names: readonly string[]): Profiler.Profile {
  const nodes: Profiler.ProfileNode[] = [];
  const ids = new Map<string, number>();
  const add = ([functionName, url, ...children]: Tree): number => {
    const id = nodes.length + 1;
    ids.set(functionName, id);
    const callFrame = { functionName, url, scriptId: '1', lineNumber: 4, columnNumber: 2 };
    const node: Profiler.ProfileNode = { id, callFrame };
    nodes.push(node);
    node.children = children.map(add);
    return id;
  };
  add(tree);
  return {
    nodes,
    startTime: startMs * 1000,
    endTime: (startMs + names.length) * 1000,
    samples: names.map((name) => ids.get(name)!),
    timeDeltas: names.map((_, i) => (i === 0 ? 0 : 1000)),
  };
}

const numbers = (bytes: Uint8Array) => [...new Int32Array(bytes.slice().buffer)];

/** [path of names, milliseconds] of every run. */
function listRuns({ frames, nodes, runs }: Samples): readonly (readonly [string, number])[] {
  const [tree, row] = [numbers(nodes), numbers(runs)];
  const path = (node: number): string => {
    const name = frames[tree[2 * node + 1]!]![0];
    return node === 0 ? '' : `${path(tree[2 * node]!)}/${name}`;
  };
  return Array.from({ length: row.length / 2 }, (_, i) => [
    path(row[2 * i]!),
    row[2 * i + 1]! / 1000,
  ]);
}

const tree: Tree = [
  '(root)',
  '',
  [
    'push',
    'file:///program.js',
    [
      'metered',
      'file:///meter.js',
      ['js-to-wasm:ii:i', 'wasm://wasm/1', ['a/b/f32_dot', 'wasm://wasm/1']],
    ],
    ['wait', ''],
  ],
  ['(garbage collector)', ''],
  ['(idle)', ''],
  ['(program)', ''],
];

test('stacks: kernels and GC nest under their caller, and waits name their target', () => {
  const stacks = new Stacks(90, (url) => url.endsWith('meter.js'));
  const names = [
    'push',
    'a/b/f32_dot',
    'a/b/f32_dot',
    '(garbage collector)',
    'wait',
    'wait',
    '(idle)',
  ];
  const waits = [{ fromMs: 103.9, toMs: 104.5, target: 'worker 1' }];
  const pauses = stacks.add(createProfile(100, tree, names), waits, 'the thread starts');
  const samples = stacks.end();
  assert.equal(listRuns(samples), [
    ['/the thread starts', 10],
    ['/push', 1],
    ['/push/f32_dot', 2],
    ['/push/f32_dot/garbage collection', 1],
    ['/push/wait/waiting for worker 1', 1],
    ['/push/wait', 1],
    ['/idle', 1],
  ]);
  assert.equal(pauses, [
    { cause: 'collecting', atMs: 103, ms: 1 },
    { cause: 'idle', atMs: 106, ms: 1 },
  ]);
  const kernel = samples.frames.find(([name]) => name === 'f32_dot');
  assert.equal(kernel, ['f32_dot', 'a/b.ts', 0, 0]);
  assert.equal(
    samples.frames.find(([name]) => name === 'push'),
    ['push', 'file:///program.js', 5, 3],
  );
});

test('stacks: consecutive profiles merge into one tree, with labeled gaps', () => {
  const stacks = new Stacks(100, () => false);
  stacks.add(createProfile(100, tree, ['push', 'push']), [], 'start');
  stacks.add(createProfile(105, tree, ['push', '(program)']), [], 'the profiler');
  assert.equal(listRuns(stacks.end()), [
    ['/push', 2],
    ['/the profiler', 3],
    ['/push', 1],
    ['/native code', 1],
  ]);
});

test('stacks: downsampling preserves the total time', () => {
  const stacks = new Stacks(0, () => false);
  const names = Array.from({ length: limits.profileRunsMax + 2 }, (_, i) =>
    i % 2 ? 'push' : 'wait',
  );
  stacks.add(createProfile(0, tree, names), [], 'start');
  assert.ok(stacks.downsample());
  assert.not.ok(stacks.downsample(), 'once is enough');
  const runs = listRuns(stacks.end());
  assert.is(
    runs.reduce((sum, [, ms]) => sum + ms, 0),
    names.length,
  );
});

test('stacks: frames beyond the node limit are attributed to their caller', () => {
  const stacks = new Stacks(0, () => false);
  const count = limits.profileNodesMax + 10;
  const children = Array.from({ length: count }, (_, i): Tree => [`f${i}`, '']);
  stacks.add(
    createProfile(0, ['(root)', '', ['push', '', ...children]], [`f${count - 1}`]),
    [],
    'start',
  );
  assert.equal(listRuns(stacks.end()), [['/push', 1]]);
});

test.run();
