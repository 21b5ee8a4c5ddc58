// Captured calls: a run captures a kernel on a list of row addresses, and edited versions of the kernel replay them.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { quoteForShell } from '../../../src/base/format.ts';
import { createMemory } from '../../../src/engine/memory/arena.ts';
import { fitCaptures } from '../../../src/engine/runtime/meter/captures.ts';
import type { KernelCapture } from '../../../src/engine/runtime/meter/thread-profile.ts';
import { blockBytes, createCallCapturer } from '../../../src/engine/wasm/capture.ts';
import { readModule } from '../../../src/engine/wasm/module.ts';
import type { JobEvent } from '../../../src/jobs/job.ts';
import { trainJob } from '../../../src/jobs/train/train.ts';
import { reportCaptures } from '../../../src/tools/profiler/capture-report.ts';
import { instantiateInLab } from '../../../src/tools/profiler/custom/bench.ts';
import { readCaptures } from '../../../src/tools/profiler/custom/capture-file.ts';
import { attachCapture } from '../../../src/tools/profiler/custom/captured-kernel.ts';
import { timePair } from '../../../src/tools/profiler/custom/pair.ts';
import { profileFile, selectKernels } from '../../../src/tools/profiler/custom/profile-file.ts';
import { openWorkload } from '../../../src/tools/profiler/custom/workload.ts';
import { smallModule, type SmallFunction } from '../../helpers/module.ts';
import { a9aJob } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-capture-'));
test.after(() => rmSync(folder, { recursive: true }));

const f32 = (value: number) => [0x43, ...new Uint8Array(Float32Array.of(value).buffer)];
const row = [0x20, 2];

/** shrink(count, addresses): runs `update` on each row of a list of addresses. */
const createShrink = (update: readonly number[], name = 'shrink'): SmallFunction => ({
  name,
  takes: 'ii',
  gives: '',
  locals: 'i',
  code: [
    ...[0x03, 0x40, 0x20, 1, 0x28, 2, 0, 0x21, 2], // loop, row ← i32.load(addresses)
    ...update,
    ...[0x20, 1, 0x41, 4, 0x6a, 0x21, 1], // addresses ← addresses + 4
    ...[0x20, 0, 0x41, 1, 0x6b, 0x22, 0, 0x0d, 0, 0x0b], // count ← count − 1, br_if, end
  ],
});
/** Multiplies a row's three values by `factor`. */
const scale = (factor: number) =>
  [0, 4, 8].flatMap((at) => [...row, ...row, 0x2a, 2, at, ...f32(factor), 0x94, 0x38, 2, at]);
/** The same with one vector, which includes the row's padding. */
const scaleVector = (factor: number) => [
  ...[...row, ...row, 0xfd, 0, 4, 0, ...f32(factor), 0xfd, 19],
  ...[0xfd, 0xe6, 1, 0xfd, 11, 4, 0],
];
const plain = smallModule([createShrink(scale(0.99))]);

const program = join(folder, 'rows.mjs');
writeFileSync(join(folder, 'rows.wasm'), plain);
writeFileSync(
  program,
  `export const kernels = './rows.wasm';
  export const program = {
    name: 'rows', start: () => undefined, clocks: () => 8,
    tables: () => [{ name: 'w', rows: 4096, columns: 3, access: 'replicated', initial: { uniform: 1 } }],
    push(ctx) {
      const list = ctx.array('u32', 100);
      list.forEach((_, i) => (list[i] = (i * 1237) % 4096));
      ctx.table('w').locate(list.byteOffset, 100, list.byteOffset);
      ctx.userKernels.shrink(100, list.byteOffset);
    },
  };`,
);

async function train(profiled: boolean | 'capturing') {
  const captures: KernelCapture[] = [];
  const onEvent = (event: JobEvent) => {
    if (event.kind === 'profile') captures.push(...(event.captures ?? []));
  };
  const job = a9aJob({ model: program, options: {}, consistency: 'bsp', staleness: 0, profiled });
  const { modelHash } = await trainJob(job, { onEvent, signal: new AbortController().signal });
  return { captures, modelHash };
}

const run = await train('capturing');
const { text, saved } = reportCaptures(run.captures, folder);
writeFileSync(saved!.file, saved!.bytes);

const map = { version: 3, file: '', sources: [], names: [], mappings: '', sourceRoot: '' };
const request = { file: 'rows.wasm', names: [], annotations: new Map(), capture: folder };
const compile = (bytes: Uint8Array) => ({
  bytes,
  map: { ...map, sourcesContent: [] },
  sources: [],
});
const reference = { bytes: plain, name: 'shrink' };

function replay(update: readonly number[]) {
  const compiled = compile(smallModule([createShrink(update)]));
  const [kernel] = selectKernels(compiled, request).kernels;
  return { ...openWorkload({ kernel: kernel!, compiled, reference }), compiled };
}

test('capture: a run keeps its latest calls, names the next command, and trains the same model', async () => {
  const numbers = run.captures[0]!.calls.map(({ number }) => number);
  assert.equal(numbers, [1, 6, 31]);
  const file = quoteForShell(relative('.', join(folder, 'rows.wasm')));
  assert.match(text, `\n  perpetuum profile kernel ${file} --capture ${quoteForShell(folder)}\n`);
  assert.is(run.modelHash, (await train(false)).modelHash);
});

test('capture: a profile has no calls unless they are asked for', async () => {
  assert.equal((await train(true)).captures, []);
});

test('replay: every call of a kernel that updates in place starts from the captured memory', () => {
  const { bench, main } = replay(scale(0.99));
  const { values, again } = main.load();
  const { buffer } = bench.lab.memory;
  const weight = new Float32Array(buffer, new Uint32Array(buffer, Number(values[1]), 1)[0], 1);
  const before = weight[0]!;
  instantiateInLab(reference, bench.lab)(...values);
  assert.ok(before !== 0 && weight[0] === Math.fround(before * Math.fround(0.99)));
  again!();
  assert.is(weight[0], before);
});

test('replay: a vector version may use the padding, and is compared within rounding error', () => {
  const { main, compare } = replay(scaleVector(0.9900001));
  assert.is(main.trace().uncapturedSite, undefined);
  const comparison = compare(reference);
  assert.ok(comparison.same && comparison.difference > 0, JSON.stringify(comparison));
  assert.not.ok(replay(scaleVector(0.9901)).compare(reference).same, 'another factor');
  assert.not.ok(replay(scale(0.99).slice(0, -16)).compare(reference).same, 'a missing store');
});

test('replay: reports an access outside the capture, and a fault with the origin of its input', () => {
  const farRead = [...row, 0x2a, 2, 0x80, 0x80, 0x40, 0x1a];
  assert.type(replay([...scale(0.99), ...farRead]).main.trace().uncapturedSite, 'number');
  assert.throws(() => replay([0x00]).main.trace(), /shrink trapped .*\nthe input was captured/);
});

test('replay: compares the times of two versions', () => {
  const { bench, compiled } = replay(Array.from({ length: 30 }, () => scale(0.99)).flat());
  const { kernels } = timePair({
    kind: 'pair',
    kernels: [bench.kernel],
    before: plain,
    after: compiled,
  });
  const { sizes, comparison } = kernels[0]!;
  assert.ok(sizes.length === 3 && sizes.every(({ before, after }) => after > before));
  assert.not.ok(comparison.same);
});

test('profile kernel --capture: has a row for each call, and checks the plain form', async () => {
  const file = join(folder, 'edited.wasm');
  const others = [createShrink(scale(0.99), 'shrink_plain'), createShrink([], 'other')];
  writeFileSync(file, smallModule([createShrink(scaleVector(0.99)), ...others]));
  const report = await profileFile({ ...request, file, columns: 100 }, new Map());
  assert.match(
    report.text,
    /^shrink, captured call \d+, p0 100\n.*ns\/call.*\n( +16 KiB .*\n){3}/m,
  );
  assert.match(report.text, /Same results as shrink_plain\.[^]*Not in the capture: other\./);
  const named = { ...request, names: ['other'] };
  assert.throws(() => selectKernels(report.compiled, named), /no calls of other, only of shrink/);
});

test('profile kernel: a fault on generated input says so, and how to capture real input', () => {
  const annotations = new Map([['p1', 'f32[p0]']]);
  const compiled = compile(plain);
  const [kernel] = selectKernels(compiled, { ...request, capture: undefined, annotations }).kernels;
  assert.throws(
    () => openWorkload({ kernel: kernel!, compiled }).main.trace(),
    /outside linear memory.*\nthe input was generated.*\n.*perpetuum profile --capture DIR -- train.*\n.*@profile/,
  );
});

test('replay: parameters may be renamed, but not moved or given other types', () => {
  const capture = { ...readCaptures(folder)[0]!, parameterNames: ['count', 'rows'] };
  const attach = (names: string, takes: readonly ('i' | 'f')[]) => {
    const parameters = names.split(' ').map((name) => ({ name, type: 'i32' }));
    return attachCapture(
      { name: 'shrink', parameters, notes: new Map() },
      { takes, results: [] },
      capture,
    );
  };
  assert.ok(attach('n rows', ['i', 'i']).replay);
  assert.throws(() => attach('rows count', ['i', 'i']), /takes \(rows: i32, count: i32\), but/);
  assert.throws(
    () => attach('count rows by', ['i', 'i', 'f']),
    /by: f32\), but its captured calls have \(count: i32, rows: i32\)\nbuild the kernel/,
  );
});

test('capture file: a missing, damaged or foreign one is refused', () => {
  assert.throws(() => readCaptures(join(folder, 'none')), /cannot be read \(ENOENT\)/);
  const whole = readFileSync(saved!.file, 'latin1');
  const cases = [
    [whole.slice(0, -1), /is corrupt: checksum mismatch/],
    ['', /is not a capture/],
    [whole.replace(/capture \S+/, 'capture 0.0.1'), /captured by version 0\.0\.1, and this is/],
  ] as const;
  for (const [content, message] of cases) {
    writeFileSync(saved!.file, content, 'latin1');
    assert.throws(() => readCaptures(folder), message);
  }
  writeFileSync(saved!.file, saved!.bytes);
});

const high = 2 ** 31 + 4096;

function createCapturer(code: readonly number[]) {
  const [shared, own] = [createMemory(2 ** 32), createMemory(2 ** 32)];
  const module = readModule(smallModule([{ name: 'f', takes: 'ii', gives: '', code }]));
  const limits = { from: 65_536, bytesMax: 4 * blockBytes, touchesMax: 100 };
  const capture = createCallCapturer(module, { shared, private: own, ...limits });
  return {
    memory: new Uint8Array(shared.buffer),
    capture: (...args: number[]) => capture('f', args),
  };
}

test('capture: has the memory before the call, up to its limit, and changes nothing', () => {
  const { memory, capture } = createCapturer([0x20, 0, 0x41, 9, 0x20, 1, 0xfc, 11, 0]); // memory.fill
  memory[high + blockBytes] = 7;
  const call = capture(high + 1, 4 * blockBytes - 1);
  if (typeof call === 'string') throw new Error(call);
  assert.equal(
    [...call.blocks],
    [0, 1, 2, 3].map((i) => high + i * blockBytes),
  );
  assert.equal([call.bytes[blockBytes], memory[high + blockBytes]], [7, 7]);
  assert.is(capture(high + 1, 4 * blockBytes), 'too large');
  assert.is(capture(2 ** 32 - 1, 2), 'failed');
});

test('capture: includes both blocks of an access across their border', () => {
  const { capture } = createCapturer([0x20, 0, 0x29, 0, 4, 0x1a]); // i64.load offset=4
  const countBlocks = (at: number) => (capture(at, 0) as { blocks: Uint32Array }).blocks.length;
  assert.equal(
    [12, 11].map((by) => countBlocks(high + blockBytes - by)),
    [1, 2],
  );
});

test('capture: gives up on a kernel that waits for a lock', () => {
  const { memory, capture } = createCapturer([0x03, 0x40, 0x20, 0, 0xfe, 16, 2, 0, 0x0d, 0, 0x0b]);
  memory[high] = 1;
  assert.is(capture(high, 0), 'too long');
});

test('capture: within the size limit, every kernel gets a call before any gets two', () => {
  const createKernel = (name: string, sizes: readonly number[]): KernelCapture => {
    const calls = sizes.map((size, i) => {
      return { number: i + 1, values: [], blocks: new Uint32Array(), bytes: new Uint8Array(size) };
    });
    return { name, types: '', calls };
  };
  const kernels = [
    createKernel('hot', [2, 3, 4]),
    createKernel('big', [7]),
    createKernel('c', [2]),
  ];
  const fitted = fitCaptures(kernels, 10);
  assert.equal(
    fitted.map(({ calls }) => calls.map(({ number }) => number)),
    [[2, 3], [], [1]],
  );
  assert.match(reportCaptures(fitted, folder).text, /^No call was captured for big: .* 12 MiB/);
});

test.run();
