// Checkpoints of a user's scheduled program: what is saved without being named, and what is refused.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { deepStrictEqual } from 'node:assert';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  decodeSnapshot,
  encodeSnapshot,
  fromJson,
  toJson,
} from '../../src/jobs/checkpoint/snapshot-codec.ts';
import { withFolder } from '../helpers/command.ts';
import { trainUntil } from '../helpers/early-end.ts';
import { linkPackage } from '../helpers/platform.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';

/** Calls `action` with the command line that trains a program with these fields. */
const withProgram = (fields: string, action: (line: string) => Promise<void>) =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    const [program, data] = [join(folder, 'program.mjs'), join(folder, 'data.csv')];
    writeFileSync(
      data,
      `x,y\n${Array.from({ length: 40 }, (_, i) => `${i % 7},${i / 8}\n`).join('')}`,
    );
    writeFileSync(
      program,
      `import { createCoordinator, createCorrelations, createSchedule, defineProgram, post, stepwise, waitFor, walkPasses } from 'perpetuum';
      export const program = defineProgram({
        name: 'saved', labels: 'number', start: () => undefined, push: () => 0,
        tables: () => [{ name: 'w', rows: 1, columns: 12 }],
        ${fields}
      });`,
    );
    await action(`"${program}" "${data}" --label y --partitions 3`);
  });

/** Every kind of state has a part in the result. Phases stay in flight from one pass to the next. */
const everything = (depth: number, layout: string) => `
  tables: () => [
    { name: 'w', rows: 1, columns: 12 },
    { name: 'steps', rows: 2, columns: 3, optimizer: { kind: 'adam', learningRate: 0.1 } },
    { name: 'visits', rows: 3, columns: 12, type: 'i32', layout: '${layout}' },
  ],
  pipeline: () => ${depth},
  push: (ctx, picked) => picked.map((j) => Math.sin(j + ctx.clock) + ${depth > 0 ? 0 : "ctx.table('w').get(0)[j] / 9"}),
  ...stepwise(function* (ctx) {
    const correlations = createCorrelations({ threshold: 0.5 });
    const schedule = createSchedule({ kind: 'dynamic', variables: 12, phaseSize: 2, depth: ${depth}, correlations });
    const inc = '${layout === 'dense' ? 'incColumns' : 'incSparse'}';
    ctx.table('w').incColumns(0, [0], [5]);
    ctx.table('visits')[inc](2, [0], [5]);
    yield* walkPasses(ctx, {
      *begin() {
        const moments = new Float32Array(12);
        return { pass: 0, moments, alias: moments, counts: new Map(), flights: [] };
      },
      *pass(state) {
        for (let i = 0; i < 5; i++) {
          const list = [...schedule.candidates(ctx.prng)];
          if (list.length > 0) yield [[]];
          correlations.note(Int32Array.from(list), list.flatMap((j) => list.map((k) => Number(j % 5 === k % 5))));
          const phase = schedule.next(ctx.prng);
          if (phase) state.flights.push({ phase, ticket: yield* post(ctx, Array(ctx.workers).fill([...phase.picked])) });
          if (phase && state.flights.length <= ${depth}) continue;
          const { phase: { number, picked }, ticket } = state.flights.shift();
          const values = (yield* waitFor(ctx, ticket)).at(-1);
          picked.forEach((j, c) => {
            state.counts.set(j, (state.counts.get(j) ?? 0) + 1);
            state.alias[j] += values[c];
            ctx.table('w').incColumns(0, [j], [state.moments[j] / state.counts.get(j)]);
            ctx.table('steps').inc(j % 2, [values[c], 1, j]);
            ctx.table('visits')[inc](j % 3, [j], [1]);
          });
          schedule.done(number, Float64Array.from(values));
        }
        return ++state.pass === 4;
      },
      checkpoint: () => ({}),
    });
  })`;

for (const [depth, layout, from, to] of [
  [0, 'dense', [2], [1, 1, 1]],
  [2, 'dense', [1, 1], [1]],
  [1, 'sparse', [1], [2]],
] as const) {
  test(`a resumed schedule is bit-identical (pipeline ${depth}, ${layout}, threads ${from.join()} to ${to.join()})`, () =>
    withProgram(everything(depth, layout), async (line) => {
      const undisturbed = await trainOnSite(parseTrainJob(line), { threads: [1] }, () => ({}));
      const { done, states } = await takeAllCheckpoints(line, { threads: from });
      assert.is(done.modelHash, undisturbed.modelHash);
      assert.is(states.length, 3);
      for (const state of states)
        assert.is((await resumeTraining(line, { threads: to }, state)).modelHash, done.modelHash);
    }));
}

test('a program that calls passed in its pull resumes with the next clock', () =>
  withProgram(
    `startSchedule: () => ({ schedule: createSchedule({ kind: 'cyclic', variables: 12, phaseSize: 1 }) }),
    schedule(ctx) {
      ctx.state.pass ??= ctx.resume() ?? 0;
      ctx.state.phase = ctx.state.schedule.next(ctx.prng);
      return ctx.state.pass < 3 ? [0] : undefined;
    },
    pull({ state, ...ctx }) {
      ctx.table('w').incColumns(0, state.phase.picked, [ctx.prng.uniform()]);
      state.schedule.done(state.phase.number, Float64Array.of(1));
      state.pass += 1;
      ctx.passed(() => ({ state: state.pass, parts: {} }));
    }`,
    async (line) => {
      const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
      assert.is(
        (await resumeTraining(line, { threads: [1] }, states[1]!)).modelHash,
        done.modelHash,
      );
    },
  ));

test('the steps of gather and sharded do not shift the random numbers', () =>
  withProgram(
    `pieces: () => ({ parts: 1 }),
    push: (ctx) => ctx.prng.uniform(),
    ...stepwise(function* (ctx) {
      ctx.pieces('parts').make(0, 16);
      yield* walkPasses(ctx, {
        *begin() { return { pass: 0 }; },
        *pass(state) {
          const [drawn] = yield [0];
          ctx.table('w').incColumns(0, [state.pass], [drawn + ctx.prng.uniform()]);
          return ++state.pass === 3;
        },
        checkpoint: () => ({}),
        *gather() { yield [0]; },
        sharded: { sizes: { parts: [16] }, home: () => 0 },
      });
    })`,
    async (line) => {
      const undisturbed = await trainOnSite(parseTrainJob(line), { threads: [1] }, () => ({}));
      const { done, states } = await takeAllCheckpoints(line, { threads: [1, 1] });
      const resumed = await resumeTraining(line, { threads: [1, 1] }, states[0]);
      assert.equal(
        [done.modelHash, resumed.modelHash],
        [undisturbed.modelHash, undisturbed.modelHash],
      );
    },
  ));

const counting = `...stepwise(function* (ctx) {
  yield* walkPasses(ctx, {
    *begin() { return { pass: 0 }; },
    *pass(state) {
      ctx.table('w').incColumns(0, [0], [1]);
      yield [0];
      ctx.report({ passes: ++state.pass, sum: ctx.table('w').get(0)[0] });
      return state.pass === 5;
    },
    checkpoint: () => ({}),
  });
})`;

test('a request to end saves a checkpoint after the pass, and the next run continues there', () =>
  withProgram(counting, async (line) => {
    const words = line.match(/"[^"]*"|\S+/g).map((word) => word.replaceAll('"', ''));
    words.push('--checkpoint', join(dirname(words[0]), 'state'));
    const { done } = await trainUntil(words, 'SIGTERM');
    assert.equal([done.stoppedEarly, done.metrics.sum], ['SIGTERM', 1]);
    assert.is((await trainUntil(words, 'SIGTERM')).done.metrics.sum, 2);
  }));

test('a checkpoint of an earlier release that lacks a table is not trusted', () =>
  withProgram(counting, async (line) => {
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    const bytes = encodeSnapshot({ ...decodeSnapshot(states[2].bytes), parts: {} });
    const resumed = await resumeTraining(line, { threads: [1] }, { ...states[2], bytes });
    assert.is(resumed.modelHash, done.modelHash);
  }));

const schedule = "{ kind: 'cyclic', variables: 4, phaseSize: 1 }";
for (const [state, message, before = '', fields = ''] of [
  ['{ list: [{ f() {} }] }', /cannot save state\.list\.0\.f, a function/],
  ['{ day: new Date() }', /state\.day, an instance of Date/],
  [`{ s: createSchedule(${schedule}) }`, /state\.s as part of the state.*\ncreate the schedule/],
  ["{ sums: ctx.array('f64', 2) }", /state\.sums, which is in the kernels' memory/],
  [
    '{ all, row: all.subarray(2) }',
    /state\.all and state\.row, which overlap/,
    'const all = new Int32Array(4);',
  ],
  ['{}', /cannot save the shards of createCoordinator/, `createCoordinator(${schedule});`],
  [
    '{}',
    /rank 0's copy of the owned table "h"/,
    '',
    "tables: () => [{ name: 'h', rows: 2, columns: 1, access: 'owned' }],",
  ],
] as const) {
  test(`a state that cannot be resumed is refused before the first pass: ${message.source}`, () =>
    withProgram(
      `${fields} ...stepwise(function* (ctx) {
        ${before}
        yield* walkPasses(ctx, { *begin() { return ${state}; }, *pass() { throw new Error('too late'); }, checkpoint: () => ({}) });
      })`,
      async (line) => {
        const error = await takeAllCheckpoints(line, { threads: [1, 1] }).catch((thrown) => thrown);
        assert.is(error.code, 'ERR_PROGRAM');
        assert.match(error.message, message);
      },
    ));
}

test('the codec of states keeps types, special numbers, and objects that occur twice', () => {
  const shared = {
    $: Int32Array.of(9, -1, 2).subarray(1),
    ['__proto__']: Float64Array.of(-0, NaN),
  };
  const arrays = [
    Float32Array.of(0.1, Infinity),
    Uint8Array.of(255),
    BigInt64Array.of(-1n),
    2n ** 70n,
  ];
  const state = [arrays, new Map([[shared, new Set([undefined, 'a'])]]), [[]], shared];
  const decoded = fromJson(JSON.parse(JSON.stringify(toJson(state))));
  deepStrictEqual(decoded, state);
  assert.ok(decoded[1].has(decoded[3]));
});

test.run();
