// The programs that solve linear models, called like a user's command: Perpetuum, and the installed peers. Debian
// has r-cran-glmnet and liblinear-tools; CELER names the folder of a built celer (`setup.py build_ext --inplace`).
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { smoke } from '../bench.ts';
import { work, type DataSet } from './data.ts';
import { timed, type Program, type RunOutput } from './measure.ts';
import { python, pythonHint } from './python.ts';

const scriptFolder = fileURLToPath(new URL('../../bench/peers/scripts/', import.meta.url));
const cli = fileURLToPath(new URL('./cli.js', import.meta.url));
const celer = process.env['CELER'];
const env = {
  OMP_NUM_THREADS: '2',
  OPENBLAS_NUM_THREADS: '2',
  ...(celer === undefined ? {} : { PYTHONPATH: celer }),
};

/** 10⁻ᵃ, 3·10⁻ᵃ⁻¹, … 10⁻ᵇ */
export function toleranceRange(a: number, b: number): readonly number[] {
  const steps = Array.from({ length: 2 * (b - a) + 1 }, (_, i) => a + i / 2);
  return steps.map((power) => Number((10 ** -power).toPrecision(1)));
}

const reportedMissing = new Set<string>();

/** True if a peer is installed; reports missing ones once. */
export function isInstalled(peer: string, command: readonly string[], hint: string): boolean {
  if (smoke) return false;
  const done = spawnSync(command[0]!, command.slice(1), { env: { ...process.env, ...env } });
  if (done.status === 0) return true;
  if (!reportedMissing.has(peer)) console.log(`LEFT OUT: ${peer} is not installed (${hint})\n`);
  reportedMissing.add(peer);
  return false;
}

const scratch = join(work, 'coefficients');

/** float64 numbers of a file that is then deleted. */
function take(file: string): Float64Array {
  const { buffer, byteOffset, byteLength } = readFileSync(file);
  rmSync(file);
  return new Float64Array(buffer.slice(byteOffset, byteOffset + byteLength));
}

type Times = { readonly load: number; readonly train: number; readonly wall: number };

/** Output of our script around a peer. */
function scripted(
  done: { stdout: string; cpu: number } | undefined,
  started: number,
): RunOutput | undefined {
  if (done === undefined) return undefined;
  const line = done.stdout.split('\n').find((text) => text.startsWith('{'));
  if (line === undefined) throw new Error(`no result after ${started}: ${done.stdout}`);
  return { ...(JSON.parse(line) as Times), cpu: done.cpu, coefficients: take(scratch) };
}

type Work = { readonly data: DataSet; readonly lambdas: readonly number[] };

/** A solver of linear.py. */
export function pythonPeer(
  name: string,
  solver: string,
  { data, lambdas, tolerances }: Work & { tolerances: readonly number[] },
): Program[] {
  const isCeler = solver.startsWith('celer');
  const imports = isCeler ? 'import celer, pandas' : 'import sklearn, pandas';
  const hint = isCeler ? 'CELER names its folder' : pythonHint;
  if (!isInstalled(isCeler ? 'celer' : 'scikit-learn', [python, '-c', imports], hint)) return [];
  const { text, format } = data;
  const run = (tolerance: number, limit: number | undefined) => {
    const started = Date.now() / 1000;
    const job = { solver, text, format, lambdas, tolerance, started, out: scratch };
    const command = [python, `${scriptFolder}linear.py`, JSON.stringify(job)];
    return scripted(timed(command, { limit, env }), started);
  };
  return [{ name, ours: false, tolerances, run }];
}

export function glmnetPeer({ data, lambdas }: Work): Program[] {
  const probe = ['Rscript', '-e', 'library(glmnet)'];
  if (!isInstalled('glmnet', probe, 'Debian: r-cran-glmnet')) return [];
  const run = (tolerance: number, limit: number | undefined) => {
    const started = Date.now() / 1000;
    const numbers = [lambdas.join(','), String(tolerance), String(started)];
    const command = ['Rscript', `${scriptFolder}glmnet.R`, data.binary, ...numbers, scratch];
    return scripted(timed(command, { limit, env }), started);
  };
  return [{ name: 'glmnet', ours: false, tolerances: toleranceRange(5, 18), run }];
}

/**
 * The weights of a liblinear model: for the label +1, of numbers as they are, of more classes a row for each column
 * with the classes in ascending order.
 */
function liblinearWeights(model: string): Float64Array {
  const lines = readFileSync(model, 'utf8').trimEnd().split('\n');
  const weights = lines.slice(lines.indexOf('w') + 1);
  const named = lines
    .find((line) => line.startsWith('label'))
    ?.split(' ')
    .slice(1)
    .map(Number);
  const labels = named ?? [1];
  if (labels.length <= 2) {
    return Float64Array.from(weights, (line) => labels[0]! * Number(line.trim().split(' ')[0]));
  }
  const order = labels.map((_, k) => k).sort((a, b) => labels[a]! - labels[b]!);
  return Float64Array.from(
    weights.flatMap((line) => {
      const cells = line.trim().split(' ').map(Number);
      return order.map((k) => cells[k]!);
    }),
  );
}

/** liblinear -s N at C = 1; its training time is the difference to a run that stops at once. */
export function liblinearPeer(
  solver: number,
  { data, more = [] }: { data: DataSet; more?: readonly string[] },
): Program[] {
  if (!isInstalled('liblinear', ['which', 'liblinear-train'], 'Debian: liblinear-tools')) return [];
  const model = join(work, 'liblinear.model');
  const call = (epsilon: number, limit?: number) => {
    const options = ['-s', String(solver), '-c', '1', '-e', String(epsilon), '-q', ...more];
    return timed(['liblinear-train', ...options, data.text, model], { limit });
  };
  let load: number | undefined;
  const run = (tolerance: number, limit: number | undefined) => {
    load ??= call(1e12)!.wall;
    const done = call(tolerance, limit);
    if (done === undefined) return undefined;
    const { wall, cpu } = done;
    const coefficients = liblinearWeights(model);
    return { wall, cpu, load, train: Math.max(0, wall - load), coefficients };
  };
  return [{ name: `liblinear -s ${solver}`, ours: false, tolerances: toleranceRange(0, 6), run }];
}

/** The float32 tensor of a saved model that is not its intercept. */
function savedWeights(folder: string): Float64Array {
  const bytes = readFileSync(join(folder, 'weights.safetensors'));
  const length = Number(bytes.readBigUInt64LE(0));
  type Tensor = { readonly shape: number[]; readonly data_offsets: [number, number] };
  const head = JSON.parse(bytes.toString('utf8', 8, 8 + length)) as Record<string, Tensor>;
  const name = ['path', 'weights', 'coefficients'].find((word) => head[word] !== undefined);
  if (name === undefined) throw new Error(`no weights: ${Object.keys(head).join(', ')}`);
  const [from, to] = head[name]!.data_offsets.map((at) => at + 8 + length) as [number, number];
  const { buffer } = Uint8Array.from(bytes.subarray(from, to));
  return Float64Array.from(new Float32Array(buffer));
}

type Done = {
  readonly seconds: { readonly load: number; readonly train: number };
  readonly converged: boolean | null;
};

type OurWork = {
  readonly data: DataSet;
  readonly tolerances: readonly number[];
  /** For a path: runs that end at an earlier step of it. */
  readonly prefixes?: readonly { readonly step: number; readonly args: readonly string[] }[];
};

/** `perpetuum train`, with as many threads as it likes, or so many; the model is saved only to be evaluated, not when it is timed. */
export function ourProgram(
  threads: number | undefined,
  args: readonly string[],
  of: OurWork,
): Program {
  const { data, tolerances, prefixes } = of;
  const out = join(work, 'model');
  const known = new Map<number, Float64Array>();
  const input = data.format === 'csv' ? ['--format', 'csv', '--no-header'] : [];
  const call = (tolerance: number, [model, ...options]: readonly string[]) => {
    const asked = threads === undefined ? [] : ['--threads', String(threads)];
    const settings = ['--tolerance', String(tolerance), ...asked];
    const command = ['train', model!, data.text, ...input, ...options, ...settings];
    const done = timed([process.execPath, cli, ...command, '--json', '--quiet'])!;
    const line = done.stdout.split('\n').find((text) => text.includes('"event":"done"'));
    return { ...(JSON.parse(line ?? '{}') as Done), wall: done.wall, cpu: done.cpu };
  };
  const saved = (tolerance: number, line: readonly string[]) => {
    rmSync(out, { recursive: true, force: true });
    call(tolerance, [...line, '--out', out]);
    return savedWeights(out);
  };
  const solveCoefficients = (tolerance: number) => {
    const all = (prefixes ?? [{ args }]).map((prefix) => saved(tolerance, prefix.args));
    const joined = new Float64Array(all.length * all[0]!.length);
    all.forEach((weights, k) => joined.set(weights, k * weights.length));
    return joined;
  };
  const run = (tolerance: number) => {
    const coefficients = known.get(tolerance) ?? solveCoefficients(tolerance);
    known.set(tolerance, coefficients);
    const { seconds, wall, cpu } = call(tolerance, args);
    const steps = prefixes?.map(({ step }) => step);
    return { wall, cpu, load: seconds.load, train: seconds.train, coefficients, steps };
  };
  const plural = threads === 1 ? 'thread' : 'threads';
  const name = threads === undefined ? 'perpetuum' : `perpetuum, ${threads} ${plural}`;
  return { name, ours: true, tolerances, run };
}
