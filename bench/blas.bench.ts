// Products of square matrices beside OpenBLAS with AVX2, on one thread. The programs take short turns, and each ratio is
// the median of the turns. Wide tiles need a processor with AVX2.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { createMemory } from '../src/engine/memory/arena.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../src/engine/memory/bindings/linalg/gemm.ts';
import { gemm64WorkBytes } from '../src/engine/memory/bindings/linalg/gemm64.ts';
import { chooseVariant, compileKernels, instantiateKernels } from '../src/engine/memory/kernels.ts';
import { setWideTiles, usesWideTiles } from '../src/engine/memory/wide-tiles.ts';
import { digits, parameter, table } from './bench.ts';
import { openJournal } from './journal.ts';
import { isInstalled } from './peers/programs.ts';
import { python, pythonHint } from './peers/python.ts';

const n = parameter('order', 16, 512);
const turns = parameter('turns', 1, 41);
const callsPerTurn = 4;

const peerProgram = `
import sys, time, numpy
for line in sys.stdin:
    A, B, C = numpy.random.default_rng(1).random((3, ${n}, ${n}), line.strip())
    numpy.matmul(A, B, C)
    start = time.perf_counter()
    for _ in range(${callsPerTurn}): numpy.matmul(A, B, C)
    print(time.perf_counter() - start, flush=True)`;

function startPeer() {
  const env = { ...process.env, OPENBLAS_NUM_THREADS: '1', OPENBLAS_CORETYPE: 'Haswell' };
  const child = spawn(python, ['-c', peerProgram], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async time(type: string): Promise<number> {
      child.stdin.write(`${type}\n`);
      return Number((await answers.next()).value);
    },
    close: () => void child.stdin.end(),
  };
}

let next = 65536;

/** Leaves a cache line free, as malloc does: arrays a multiple of 4 KiB apart would make loads wait for unrelated stores. */
function allocate(size: number): number {
  const at = next;
  next = (at + size + 127) & ~63;
  return at;
}

const memory = createMemory(256 * 2 ** 20);
const compiled = compileKernels(chooseVariant({ reproducible: false }));
const { gemm, gemm_pack, f64_gemm } = instantiateKernels(compiled, memory);
const [A, B, C] = [allocate(8 * n * n), allocate(8 * n * n), allocate(8 * n * n)];
const [panels, work] = [allocate(panelBytes(n, n)), allocate(GEMM_WORK_BYTES)];
const work64 = allocate(gemm64WorkBytes(n));

const products = {
  float32: {
    view: (at: number) => new Float32Array(memory.buffer, at, n * n),
    run() {
      gemm_pack(0, n, n, 4 * n, B, panels);
      gemm(0, 0, n, n, n, 4 * n, A, panels, 4 * n, C, work);
    },
  },
  float64: {
    view: (at: number) => new Float64Array(memory.buffer, at, n * n),
    run: () => f64_gemm(0, n, n, n, 8 * n, 8, A, 8 * n, B, 8 * n, C, work64),
  },
};

function timeOurs(run: () => void, isWide: boolean): number {
  setWideTiles(memory, isWide);
  run();
  const start = performance.now();
  for (let call = 0; call < callsPerTurn; call++) run();
  return (performance.now() - start) / 1000;
}

const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;
const toRate = (seconds: number) => (2 * n ** 3 * callsPerTurn) / seconds / 1e9;

/** GFLOP/s by turn. */
const journal = openJournal<{ ours: number[]; theirs: number[]; isWide: boolean }>();
if (isInstalled('OpenBLAS', [python, '-c', 'import numpy'], pythonHint)) {
  const [peer, isWide] = [startPeer(), usesWideTiles()];
  for (const [type, { view, run }] of Object.entries(products)) {
    for (const at of [A, B]) view(at).forEach((_, i, all) => (all[i] = 1 + (i % 7)));
    await journal.measure(type, async () => {
      const [ours, theirs]: [number[], number[]] = [[], []];
      for (let turn = 0; turn < turns; turn++) {
        ours.push(toRate(timeOurs(run, isWide)));
        theirs.push(toRate(await peer.time(type)));
      }
      return { ours, theirs, isWide };
    });
  }
  peer.close();
}
const rows = journal.records.map(({ id, ours, theirs, isWide }) => [
  id,
  isWide ? 'wide' : 'narrow',
  ...[ours, theirs].map(median).map(digits),
  median(ours.map((rate, turn) => rate / theirs[turn]!)).toFixed(2),
]);
table(`Products of order ${n}, GFLOP/s`, ['type', 'tiles', 'Perpetuum', 'OpenBLAS', 'ratio'], rows);
