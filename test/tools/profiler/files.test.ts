// Stacks of several threads as one tree, and as the files that other viewers open.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toCpuProfile } from '../../../src/tools/profiler/files/cpuprofile.ts';
import { toSpeedscope } from '../../../src/tools/profiler/files/speedscope.ts';
import { buildTracks, resolveSources } from '../../../src/tools/profiler/tracks.ts';
import { mergeStacks, overTime, sumNodeTimes } from '../../../src/tools/profiler/page/levels.ts';
import { foldLibrary } from '../../../src/tools/profiler/page/fold.ts';
import { restoreLibraryName } from '../../../src/tools/profiler/sources.ts';
import type { Frame } from '../../../src/engine/runtime/meter/thread-profile.ts';
import { requirePackage } from '../../helpers/packages.ts';
import { createThreadProfile } from '../../helpers/profiles.ts';

const [push, kernel, idle]: readonly Frame[] = [
  ['push', 'file:///program.js', 3, 5],
  ['f32_dot', 'assembly/linalg/vector.ts', 0, 0],
  ['idle', '', 0, 0],
];
const threads = [
  createThreadProfile({ rank: 1, role: 'worker', number: 0, beganMs: 10 }, [
    [[push!, kernel!], 4000],
    [[idle!], 1000],
  ]),
  createThreadProfile({ rank: 0, role: 'scheduler', number: 0, beganMs: 0 }, [[[idle!], 9000]]),
  createThreadProfile({ rank: 0, role: 'worker', number: 0, beganMs: 2 }, [
    [[push!], 500],
    [[push!, kernel!], 1500],
  ]),
];
const tracks = buildTracks(
  threads.map((thread) =>
    resolveSources(thread, ([name, ...rest]) => [name === 'push' ? 'PUSH' : name, ...rest]),
  ),
  2,
);

test('lanes: workers come first, start times are kept, and equal stacks share a node', () => {
  assert.equal(
    tracks.lanes.map(({ name, beganUs }) => [name, beganUs]),
    [
      ['rank 0, worker 0', 2000],
      ['rank 0, scheduler', 0],
      ['rank 1, worker 0', 10_000],
    ],
  );
  const [first, , last] = tracks.lanes;
  assert.is(first!.runs[2], last!.runs[0], 'both are in the kernel');
  assert.is(tracks.frames[tracks.nodeFrames[tracks.parents[last!.runs[0]!]!]!]![0], 'PUSH');
});

test('flame graph: the merged view sums all threads, and a track shows only its own', () => {
  const totals = sumNodeTimes(tracks, tracks.lanes, () => true);
  assert.is(totals[0], 16_000);
  const levels = mergeStacks(tracks, totals);
  const boxes = levels.map(({ from, to, nodes }) =>
    nodes.map((node, i) => [tracks.frames[tracks.nodeFrames[node]!]![0], to[i]! - from[i]!]),
  );
  assert.equal(boxes, [
    [['all', 16_000]],
    [
      ['idle', 10_000],
      ['PUSH', 6000],
    ],
    [['f32_dot', 5500]],
  ]);
  assert.is(levels[2]!.from[0], 10_000, 'on top of its caller');
  const [bottom, top] = overTime(tracks, tracks.lanes[0]!);
  assert.equal(
    [bottom!.from, bottom!.to],
    [[2000], [4000]],
    'one box, though a kernel begins in it',
  );
  assert.equal([top!.from, top!.to], [[2500], [4000]]);
});

test("flame graph: with the library folded, the user's code comes first and no time is lost", () => {
  const library = (...names: string[]) => names.map((name): Frame => [name, 'threads.cjs', 9, 1]);
  const [own, loop]: [Frame, Frame[]] = [['push', 'p.mjs', 3, 5, true], library('run', 'steps')];
  const wait: Frame = ['waiting for worker 1', '', 0, 0];
  const thread = createThreadProfile({ rank: 0, role: 'worker', number: 0, beganMs: 0 }, [
    [[...loop, own], 1],
    [[...loop, own, ...library('(anonymous)', 'locate', 'check'), kernel!], 2],
    [[...loop, ...library('fold'), kernel!], 40],
    [[...loop, ...library('setClock', '(anonymous)'), ['now', 'node:perf', 1, 1]], 30],
    [[...loop, ...library('sleep'), wait], 20],
    [[['load', 'node:esm', 1, 1]], 10],
    [[['starting threads', '', 0, 0]], 5],
  ]);
  const folded = foldLibrary(buildTracks([thread], 1));
  const levels = mergeStacks(
    folded,
    sumNodeTimes(folded, folded.lanes, () => true),
  );
  const getName = (node: number) => folded.frames[folded.nodeFrames[node]!]![0];
  assert.equal(
    levels.map(({ from, to, nodes }) =>
      nodes.map((node, i) => `${getName(node)} ${to[i]! - from[i]!}`),
    ),
    [
      ['all 108'],
      ['push 3', 'Perpetuum 90', 'Node.js 10', 'starting threads 5'],
      ['locate 2', 'f32_dot 40', 'setClock 30', 'waiting for worker 1 20', 'load 10'],
      ['f32_dot 2'],
    ],
  );
});

test("frames: the bundler's numbers are removed from names, and other digits stay", () => {
  const names = ['push2', 'steps15', 'sha256', 'toF32', 'toF322', 'toUtf8', 'readMemoryV2', ''];
  assert.equal(names.map(restoreLibraryName), [
    'push',
    'steps',
    'sha256',
    'toF32',
    'toF32',
    'toUtf8',
    'readMemoryV2',
    '',
  ]);
});

type Schema = {
  readonly $ref?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly type?: string;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly definitions?: Readonly<Record<string, Schema>>;
};
const schemaFile = requirePackage.resolve('speedscope/dist/release/file-format-schema.json');
const schema = JSON.parse(readFileSync(schemaFile, 'utf8')) as Schema;

/** The first violation of a schema in `value`, for the kinds of rules that speedscope's schema has. */
function breach(value: unknown, rule: Schema, at = '$'): string | undefined {
  if (rule.$ref !== undefined) {
    return breach(value, schema.definitions![rule.$ref.replace('#/definitions/', '')]!, at);
  }
  if (rule.anyOf !== undefined) {
    const found = rule.anyOf.map((one) => breach(value, one, at));
    return found.includes(undefined) ? undefined : found.join(' or ');
  }
  const type = Array.isArray(value) ? 'array' : typeof value;
  if (rule.type !== undefined && type !== rule.type) return `${at} is ${type}, not ${rule.type}`;
  if (rule.const !== undefined && value !== rule.const)
    return `${at} is not ${JSON.stringify(rule.const)}`;
  if (rule.enum !== undefined && !rule.enum.includes(value)) return `${at} is none of the names`;
  if (Array.isArray(value)) {
    return value.map((one, i) => breach(one, rule.items!, `${at}[${i}]`)).find(Boolean);
  }
  if (type !== 'object') return undefined;
  const object = value as Readonly<Record<string, unknown>>;
  const missing = rule.required?.find((name) => object[name] === undefined);
  if (missing !== undefined) return `${at} has no ${missing}`;
  return Object.entries(rule.properties ?? {})
    .filter(([name]) => object[name] !== undefined)
    .map(([name, own]) => breach(object[name], own, `${at}.${name}`))
    .find(Boolean);
}

/** As a reader of the file gets it. */
const written = (value: object) => JSON.parse(JSON.stringify(value)) as unknown;

test('speedscope: the file matches the schema and has one profile per thread', () => {
  const file = written(toSpeedscope(tracks, 'mlr', 'perpetuum'));
  assert.is(breach(file, schema), undefined);
  const { profiles, shared } = file as {
    profiles: { name: string; samples: number[][]; weights: number[]; endValue: number }[];
    shared: { frames: { name: string }[] };
  };
  assert.equal(
    profiles.map(({ name, endValue }) => [name, endValue]),
    [
      ['rank 0, worker 0', 4000],
      ['rank 0, scheduler', 9000],
      ['rank 1, worker 0', 15_000],
    ],
  );
  const [first] = profiles;
  const stacks = first!.samples.map((stack) => stack.map((frame) => shared.frames[frame]!.name));
  assert.equal(stacks, [['PUSH'], ['PUSH', 'f32_dot']]);
  assert.equal(first!.weights, [500, 1500]);
});

test('speedscope: the schema validator rejects an invalid file', () => {
  const file = written(toSpeedscope(tracks, 'mlr', 'perpetuum')) as {
    profiles: { unit: string }[];
  };
  file.profiles[0]!.unit = 'µs';
  assert.match(breach(file, schema) ?? '', 'unit');
});

test('cpuprofile: threads are concatenated under their names, preserving total time', () => {
  const file = written(toCpuProfile(tracks)) as {
    nodes: { id: number; callFrame: { functionName: string }; children: number[] }[];
    samples: number[];
    timeDeltas: number[];
    endTime: number;
  };
  const byId = new Map(file.nodes.map((node) => [node.id, node]));
  const parents = new Map(
    file.nodes.flatMap(({ id, children }) => children.map((child) => [child, id])),
  );
  const path = (id: number): string[] => {
    const parent = parents.get(id);
    return [...(parent === undefined ? [] : path(parent)), byId.get(id)!.callFrame.functionName];
  };
  assert.equal(path(file.samples[1]!), ['(root)', 'rank 0, worker 0', 'PUSH', 'f32_dot']);
  assert.equal(path(file.samples[2]!), ['(root)', 'rank 0, scheduler', '(idle)']);
  assert.is(file.endTime, 16_000);
  assert.is(
    file.timeDeltas.reduce((sum, us) => sum + us, 0),
    16_000,
  );
  assert.equal(file.timeDeltas.slice(0, 3), [0, 500, 1500], 'a sample lasts until the next');
});

test.run();
