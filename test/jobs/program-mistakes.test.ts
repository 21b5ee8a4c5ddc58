// Common mistakes in first programs: each message has the location and advice.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import perfHooks from 'node:perf_hooks';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError, type ErrorCode } from '../../src/base/errors.ts';
import { formatMessage } from '../../src/base/message.ts';
import type { JobEvent, TrainDone, TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { built } from '../helpers/command.ts';
import { a9aJob, trainSimulated } from '../helpers/simulate.ts';
import { readSafetensors } from '../oracle/safetensors.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-mistakes-'));
test.after(() => rmSync(folder, { recursive: true }));
const data = join(folder, 'data.csv');
writeFileSync(data, '1,a\n2,b\n3,a\n4,b\n');

/** A program that trains, with other fields in the place of its own. */
function source(fields: Readonly<Record<string, string | undefined>>, more = ''): string {
  const all = {
    name: "'own'",
    tables: "() => [{ name: 'w', rows: 2, columns: 3 }]",
    clocks: '() => 3',
    start: '() => undefined',
    push: "(ctx) => ctx.table('w').inc(0, [1, 2, 3])",
    ...fields,
  };
  const lines = Object.entries(all).flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${name}: ${value},`],
  );
  return `${more}export const program = {\n${lines.join('\n')}\n};\n`;
}

const push = (body: string) => source({ push: `(ctx) => { ${body} }` });
/** A schedule that hands out two works; `pull` reports the partials. */
const scheduled = (fields: Readonly<Record<string, string>>) =>
  source({ clocks: undefined, schedule: '(ctx) => (ctx.clock < 2 ? [1] : undefined)', ...fields });

type Ran = { readonly done: TrainDone; readonly events: readonly JobEvent[] };
let count = 0;

async function run(
  text: string,
  options = {},
  out?: string,
  file = data,
  more: Partial<TrainJob> = {},
): Promise<Ran> {
  const path = join(folder, `program-${++count}.mjs`);
  writeFileSync(path, text);
  const events: JobEvent[] = [];
  const hooks = {
    onEvent: (event: JobEvent) => void events.push(event),
    signal: new AbortController().signal,
  };
  const job = { ...a9aJob(), model: path, data: [file], options, maxIter: undefined, out, ...more };
  return { done: await trainJob(job, hooks), events };
}

/** The short form, with other fields in the place of its own. */
function short(fields: Readonly<Record<string, string | undefined>>): string {
  const all = {
    options: "{ rate: { default: 1, help: 'size of a step' } }",
    tables: "() => [{ name: 'w', rows: 1, columns: 1 }]",
    push: "(ctx) => ctx.table('w').inc(0, [ctx.options.rate])",
    ...fields,
  };
  const lines = Object.entries(all).flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${name}: ${value},`],
  );
  const library = JSON.stringify(pathToFileURL(built('index.js')).href);
  const start = `import { defineSamples } from ${library};\n`;
  return `${start}export const program = defineSamples({\n${lines.join('\n')}\n});\n`;
}

const failures: readonly (readonly [string, string, ErrorCode, ...(string | RegExp)[]])[] = [
  // Former names.
  ...Object.entries({
    own: 'local',
    spread: 'sharded',
    keeps: 'checkpoint',
    passes: 'maxIter',
    inStep: 'hostLockstep',
    anyPartitions: 'canRepartition',
    endsEarly: 'canStopEarly',
  }).map(
    ([old, name]) =>
      [old, source({ [old]: '() => ({})' }), 'ERR_CONFIG', `${old}: write ${name}`] as const,
  ),
  ['passes for clocks', source({ clocks: undefined, passes: '3' }), 'ERR_CONFIG', 'write maxIter'],
  ['passes in the short form', short({ passes: '3' }), 'ERR_CONFIG', 'passes: write maxIter'],
  ['own in the short form', short({ own: '() => ({})' }), 'ERR_CONFIG', 'own: write local'],
  ['ctx.own', short({ push: '(ctx) => ctx.own' }), 'ERR_PROGRAM', 'own: write local'],
  [
    'ctx.sendHome',
    scheduled({ schedule: '(ctx) => ctx.sendHome()' }),
    'ERR_PROGRAM',
    'write scatter',
  ],
  // In the short form.
  [
    'an async push',
    short({ push: 'async () => {}' }),
    'ERR_CONFIG',
    'push must be synchronous',
    /\nat /,
  ],
  ['no tables', short({ tables: undefined }), 'ERR_CONFIG', 'needs the function tables', /\nat /],
  [
    'a short-form push that returns a promise',
    short({ push: '() => Promise.resolve()' }),
    'ERR_PROGRAM',
    'promise',
  ],
  [
    'passing a bare number to sum',
    short({ push: '(ctx) => ctx.sum(5)' }),
    'ERR_PROGRAM',
    'ctx.sum({ loss',
  ],
  [
    'local without a result',
    short({ local: '() => {}' }),
    'ERR_PROGRAM',
    'got nothing',
    'write local',
  ],
  [
    'a plain array in local state',
    short({ local: '() => ({ u: [1] })' }),
    'ERR_PROGRAM',
    'local: "u" must be a Float',
  ],
  [
    'local state outside a partition',
    scheduled({ local: '() => ({ u: new Float32Array(2) })', push: '({ local }) => local.u' }),
    'ERR_PROGRAM',
    'ctx.local.u: a worker',
    'part.local',
  ],
  [
    'an inc in a callback',
    push("\nvoid Promise.resolve().then(() => ctx.table('w').inc(0, [1, 2, 3]))"),
    'ERR_PROGRAM',
    'table "w": inc was called from a callback after push had returned',
    /\nat .*program-\d+\.mjs:7:50/,
  ],
  [
    'an inc in a callback of the short form',
    short({
      push: "(ctx) => { const w = ctx.table('w'); w.inc(0, [1]); void Promise.resolve().then(() => w.inc(0, [1])); }",
    }),
    'ERR_PROGRAM',
    'inc was called from a callback after push had returned',
    /\nat .*program-\d+\.mjs:5:/,
  ],
  [
    'NaN in the short form',
    short({ push: "(ctx) => ctx.table('w').inc(0, [0 / 0])" }),
    'ERR_NOT_FINITE',
    'table "w", row 0: the update is not finite, NaN at 0',
    /\nat .*program-\d+\.mjs:5:/,
  ],
  [
    'a wrong table in the short form',
    short({ push: "(ctx) => ctx.table('v')" }),
    'ERR_PROGRAM',
    'no table "v"; the program declares w (',
  ],
  [
    'replace in a run that is not bulk-synchronous',
    short({ batch: '1', tables: "() => [{ name: 'w', rows: 1, columns: 1, reducer: 'replace' }]" }),
    'ERR_CONFIG',
    'table "w": reducer replace needs a bulk-synchronous run',
    'give every table staleness 0',
  ],
  [
    'a row not declared in reads',
    short({
      tables: "() => [{ name: 'w', rows: 3, columns: 1, access: 'rows' }]",
      reads: '() => ({ w: [2, 0, 2] })',
      push: "(ctx) => ctx.table('w').get(1)",
    }),
    'ERR_PROGRAM',
    'row 1 is not among them',
  ],
  ['an array of an unknown type', push("ctx.array('f16', 3)"), 'ERR_PROGRAM', 'got f16', 'f64'],
  // In the module, before any data is read.
  [
    'a default export',
    'export default { push() {} };',
    'ERR_CONFIG',
    'default',
    'write export const',
  ],
  ['a misnamed export', 'export const svm = { push() {} };', 'ERR_CONFIG', 'called `svm`', 'write'],
  ['no export', 'const program = {};', 'ERR_CONFIG', 'exports nothing', 'defineProgram'],
  ['a class', 'export class program { push() {} }', 'ERR_CONFIG', 'got a class', 'write'],
  ['a promise', 'export const program = Promise.resolve({});', 'ERR_CONFIG', 'await'],
  [
    'a syntax error',
    'export const program = {\n  a: 1\n  b: 2\n};',
    'ERR_CONFIG',
    /program-\d+\.mjs:3/,
  ],
  ['an error while it loads', '\nnowhere();', 'ERR_CONFIG', 'nowhere', /at .*program-\d+\.mjs:2:1/],
  ['no clocks', source({ clocks: undefined }), 'ERR_CONFIG', 'function clocks', 'write clocks: '],
  [
    'clocks misspelled as clock',
    source({ clocks: undefined, clock: '() => 3' }),
    'ERR_CONFIG',
    'it has `clock`',
  ],
  [
    'a number for clocks',
    source({ clocks: '3' }),
    'ERR_CONFIG',
    'clocks must be a function',
    '() =>',
  ],
  ['no start', source({ start: undefined }), 'ERR_CONFIG', 'function start', 'write start: '],
  ['no name', source({ name: undefined }), 'ERR_CONFIG', "write name: 'my-program'"],
  [
    'an async push',
    source({ push: 'async () => {}' }),
    'ERR_CONFIG',
    'push must',
    'async',
    'await',
  ],
  ['a generator', source({ schedule: 'function* () {}' }), 'ERR_CONFIG', 'schedule', '*'],
  [
    'an unknown input',
    source({}, "export const input = 'rows';\n"),
    'ERR_CONFIG',
    'samples, ratings',
  ],
  // In its functions.
  [
    'a schedule that returns an empty list',
    scheduled({ schedule: '() => []' }),
    'ERR_PROGRAM',
    'return undefined',
  ],
  [
    'a push that returns a promise',
    push('return Promise.resolve(1)'),
    'ERR_PROGRAM',
    'promise',
    'await',
  ],
  [
    'a pull that returns a promise',
    scheduled({ pull: '() => Promise.resolve()' }),
    'ERR_PROGRAM',
    'pull must be synchronous',
  ],
  [
    'a schedule that returns a promise',
    scheduled({ schedule: '() => Promise.resolve([])' }),
    'ERR_PROGRAM',
    'schedule must',
  ],
  [
    'a schedule without a list',
    scheduled({ schedule: '() => 5' }),
    'ERR_PROGRAM',
    'must return an array',
  ],
  [
    'NaN clocks',
    source({ clocks: '({ options }) => options.n * 3' }),
    'ERR_PROGRAM',
    'got NaN',
    'undefined',
  ],
  [
    'a table that is not in an array',
    source({ tables: "() => ({ name: 'w' })" }),
    'ERR_PROGRAM',
    'must return a list',
  ],
  [
    'an unknown type',
    source({ tables: "() => [{ name: 'w', rows: 1, columns: 1, type: 'f64' }]" }),
    'ERR_CONFIG',
    'type must be one of f32, i32',
  ],
  [
    'a duplicate table',
    source({ tables: "() => [1, 1].map((n) => ({ name: 'w', rows: n, columns: n }))" }),
    'ERR_CONFIG',
    'table "w": another table has this name',
  ],
  ['a wrong table', push("ctx.table('v')"), 'ERR_PROGRAM', 'no table "v"; the program declares w'],
  [
    'a wrong buffer',
    push("ctx.buffer('w')"),
    'ERR_PROGRAM',
    'no buffer "w"; the program declares none',
  ],
  ['a short inc', push("ctx.table('w').inc(0, [1])"), 'ERR_PROGRAM', 'has 3 columns, inc gives 1'],
  [
    'an inc of a number',
    push("ctx.table('w').inc(0, 1)"),
    'ERR_PROGRAM',
    'a list with a number for each',
  ],
  [
    'a kernel without a module',
    push('ctx.userKernels.dot(1)'),
    'ERR_PROGRAM',
    'no kernel "dot"',
    'kernels =',
  ],
  [
    'a thrown object',
    push('throw { status: 404 }'),
    'ERR_PROGRAM',
    '{ status: 404 } (worker 0 at clock 0)',
  ],
  [
    'an error in push',
    `${push('\nctx.nothing()')}`,
    'ERR_PROGRAM',
    'not a function',
    /\nat .*program-\d+\.mjs:7:5/,
  ],
  ['reporting a bare number', push('ctx.report(0.5)'), 'ERR_PROGRAM', 'report({ objective: 0.5 })'],
  [
    'a non-serializable result',
    scheduled({ push: '() => new WeakMap()' }),
    'ERR_PROGRAM',
    'plain data',
    'WeakMap',
  ],
];

for (const [what, text, code, ...words] of failures) {
  test(`mistakes: ${what} fails with ${code}`, async () => {
    const error = await run(text).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    if (!(error instanceof SystemError)) throw new Error('no failure', { cause: error });
    assert.is(error.code, code, error.message);
    for (const word of words) assert.match(error.message, word, error.message);
  });
}

test('mistakes: a failed run stops its event loop monitor', async () => {
  const { monitorEventLoopDelay } = perfHooks;
  let running = 0;
  perfHooks.monitorEventLoopDelay = (options) => {
    const monitor = monitorEventLoopDelay(options);
    const [enable, disable] = [monitor.enable.bind(monitor), monitor.disable.bind(monitor)];
    monitor.enable = () => enable() && (running += 1) > 0;
    monitor.disable = () => disable() && (running -= 1) >= 0;
    return monitor;
  };
  syncBuiltinESMExports();
  const error: unknown = await run(push("throw new Error('no')")).catch(
    (thrown: unknown) => thrown,
  );
  perfHooks.monitorEventLoopDelay = monitorEventLoopDelay;
  syncBuiltinESMExports();
  assert.match(String(error), /no/);
  assert.is(running, 0);
});

test('mistakes: a missing program file is reported', async () => {
  const job = a9aJob({ model: './nowhere.mjs', data: [data], options: {} });
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  const error = await trainJob(job, hooks).catch((thrown: Error) => thrown);
  assert.is(
    (error as Error).message,
    './nowhere.mjs does not exist\npass the path of a custom algorithm',
  );
});

const warned = ({ events }: Ran) =>
  events
    .flatMap((event) => (event.kind === 'warning' ? [formatMessage(event.text)] : []))
    .join('\n');

for (const [what, text, ...words] of [
  ['mutating the result of get', push("ctx.table('w').get(0)[1] += 1"), 'table "w"', 'inc', 'copy'],
  ['a run with zero clocks', source({ clocks: '() => 0' }), 'no push has run'],
] as const) {
  test(`mistakes: warns about ${what}`, async () => {
    const said = warned(await run(text));
    for (const word of words) assert.match(said, word);
  });
}

for (const [what, text, ...words] of [
  [
    'predictions without defineProgram',
    source({ predict: '() => 1' }),
    "the program's predict has no effect",
    'defineProgram',
  ],
  ['pull without schedule', source({ pull: '() => {}' }), 'pull is never called'],
  ['a misspelt function', source({ pasClocks: '() => 1' }), 'did you mean passClocks?'],
] as const) {
  test(`mistakes: refuses ${what}`, async () => {
    const said = await run(text).then(() => 'trained', String);
    for (const word of words) assert.match(said, word);
  });
}

test('mistakes: warns if regression targets are read as classes', async () => {
  const prices = join(folder, 'prices.csv');
  writeFileSync(prices, Array.from({ length: 60 }, (_, i) => `${i % 7},${i / 7}\n`).join(''));
  const said = warned(await run(short({}), {}, undefined, prices));
  assert.match(said, /60 distinct numbers, each treated as a class\n.*labels: 'number'/);
});

test('mistakes: warns if numeric labels implicitly become class indices', async () => {
  const tens = join(folder, 'tens.csv');
  writeFileSync(tens, '1,10\n2,20\n3,30\n4,10\n5,20\n6,30\n');
  const said = warned(await run(source({}), {}, undefined, tens));
  assert.match(
    said,
    "y is the class index, from 0: the label 10 becomes 0\nfor the label itself write labels: 'number'",
  );
  assert.is(warned(await run(short({ labels: "'class'" }), {}, undefined, tens)), '');
});

test('mistakes: a correct program raises no warning', async () => {
  assert.is(warned(await run(source({}))), '');
});

test('mistakes: the advice after NaN names the options that were given', async () => {
  const error = await run(push("ctx.table('w').inc(1, [NaN, 0, 0])"), { rate: 5 }).catch(
    (thrown: Error) => thrown,
  );
  assert.match((error as Error).message, 'table "w", row 1: the update is not finite, NaN at 0');
  assert.match((error as Error).message, /\nat .*program-\d+\.mjs:6:/);
  assert.match(
    (error as Error).message,
    /reduce the step size .*\nat .*\nthe cause may be --set rate=5/,
  );
  assert.not.match((error as Error).message, '--learning-rate');
});

test('mistakes: an undeclared option is reported with the valid options', async () => {
  const error = await run(short({}), { rte: 1 }).catch((thrown: Error) => thrown);
  assert.match((error as Error).message, 'the program has no option "rte"; it has rate');
});

for (const [kind, text, lacks] of [
  ['a plain schedule', scheduled({}), 'its schedule needs passes'],
  ['clocks alone', source({}), 'it needs passClocks and checkpoint'],
  ['a short form', short({}), undefined],
] as const) {
  test(`mistakes: --checkpoint warns at startup only if unsupported: ${kind}`, async () => {
    const checkpoint = { directory: join(folder, kind), everyMs: 1e6, fresh: false };
    const { events } = await run(text, {}, undefined, data, { checkpoint });
    const told = events.flatMap((event) => (event.kind === 'log' ? [event.line] : []));
    assert.is(told.length, lacks === undefined ? 0 : 1, told.join('\n'));
    if (lacks !== undefined) assert.match(told[0]!, `are not supported by this program: ${lacks}`);
  });
}

test('push results reach pull unchanged across threads and hosts', async () => {
  const path = join(folder, 'returning.mjs');
  const pull = `(ctx, partials) => {
    const right = partials.filter(({ list, map }) => list instanceof Float32Array && map.get(1) === 2);
    ctx.report({ objective: right.length });
  }`;
  const push = '() => ({ list: Float32Array.of(1), map: new Map([[1, 2]]) })';
  const schedule = '(ctx) => (ctx.clock < 2 ? Array(ctx.workers).fill(0) : undefined)';
  writeFileSync(path, scheduled({ schedule, push, pull }));
  const job = a9aJob({ model: path, data: [data], options: {}, threads: 2 });
  const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
  assert.is((await trainJob(job, hooks)).objective, 2, 'threads');
  assert.is((await trainSimulated(job, [1, 1, 1], noFaults)).done.objective, 3, 'hosts');
});

test('integer and sparse tables are saved', async () => {
  const tables = `() => [
    { name: 'n', rows: 2, columns: 3, type: 'i32' },
    { name: 's', rows: 3, columns: 9, layout: 'sparse' },
  ]`;
  const change = `(ctx, { partition, clock }) => {
    if (partition > 0 || clock > 0) return;
    ctx.table('n').inc(1, [1, 2, 3]);
    ctx.table('s').incSparse(2, [4, 8], [0.5, 1]);
  }`;
  const out = join(folder, 'saved');
  assert.is(warned(await run(source({ tables, push: change }), {}, out)), '');
  const found = readSafetensors(readFileSync(join(out, 'weights.safetensors')));
  const values = Array.from(found, ([name, tensor]) => [name, tensor.shape, tensor.values]);
  assert.equal(values, [
    ['n', [2, 3], [0, 0, 0, 1, 2, 3]],
    ['s.rowStart', [4], [0, 0, 0, 2]],
    ['s.columns', [2], [4, 8]],
    ['s.values', [2], [0.5, 1]],
  ]);
});

test('console output of a program is formatted as in Node, untruncated and prompt', async () => {
  const value = '{ a: { b: [1, 2] }, f: new Float32Array(2) }';
  const body = `console.log('%d of', 5, ${value}); console.table([{ a: 1 }]);
    console.log('x'.repeat(100000)); process.stdout.write('no end');`;
  const { events } = await run(source({ clocks: '() => 1', push: `(ctx) => { ${body} }` }));
  const lines = events.flatMap((event) => (event.kind === 'log' ? [event.line] : []));
  const [first, table, long] = lines;
  assert.is(first, '5 of { a: { b: [ 1, 2 ] }, f: Float32Array(2) [ 0, 0 ] }');
  assert.is(table?.split('\n').length, 5, table);
  assert.is(long, 'x'.repeat(100_000));
  assert.match(lines.at(-1) ?? '', /no end$/);
});

test.run();
