// The programs that solve linear models, called like a user's command: Perpetuum, and the installed peers. Debian
// has liblinear-tools.
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { smoke } from '../bench.ts';
import { work, type DataSet } from './data.ts';
import { timed, type Program } from './measure.ts';

const cli = fileURLToPath(new URL('./cli.js', import.meta.url));

/** 10⁻ᵃ, 3·10⁻ᵃ⁻¹, … 10⁻ᵇ */
export function toleranceRange(a: number, b: number): readonly number[] {
  const steps = Array.from({ length: 2 * (b - a) + 1 }, (_, i) => a + i / 2);
  return steps.map((power) => Number((10 ** -power).toPrecision(1)));
}

const reportedMissing = new Set<string>();

/** True if a peer is installed; reports missing ones once. */
export function isInstalled(peer: string, command: readonly string[], hint: string): boolean {
  if (smoke) return false;
  const done = spawnSync(command[0]!, command.slice(1));
  if (done.status === 0) return true;
  if (!reportedMissing.has(peer)) console.log(`LEFT OUT: ${peer} is not installed (${hint})\n`);
  reportedMissing.add(peer);
  return false;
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
  const name = ['weights', 'coefficients'].find((word) => head[word] !== undefined);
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
};

/** `perpetuum train`, with as many threads as it likes, or so many; the model is saved only to be evaluated, not when it is timed. */
export function ourProgram(
  threads: number | undefined,
  args: readonly string[],
  of: OurWork,
): Program {
  const { data, tolerances } = of;
  const out = join(work, 'model');
  const known = new Map<number, Float64Array>();
  const call = (tolerance: number, [model, ...options]: readonly string[]) => {
    const asked = threads === undefined ? [] : ['--threads', String(threads)];
    const settings = ['--tolerance', String(tolerance), ...asked];
    const command = ['train', model!, data.text, ...options, ...settings];
    const done = timed([process.execPath, cli, ...command, '--json', '--quiet'])!;
    const line = done.stdout.split('\n').find((text) => text.includes('"event":"done"'));
    return { ...(JSON.parse(line ?? '{}') as Done), wall: done.wall, cpu: done.cpu };
  };
  const saved = (tolerance: number, line: readonly string[]) => {
    rmSync(out, { recursive: true, force: true });
    call(tolerance, [...line, '--out', out]);
    return savedWeights(out);
  };
  const run = (tolerance: number) => {
    const coefficients = known.get(tolerance) ?? saved(tolerance, args);
    known.set(tolerance, coefficients);
    const { seconds, wall, cpu } = call(tolerance, args);
    return { wall, cpu, load: seconds.load, train: seconds.train, coefficients };
  };
  const plural = threads === 1 ? 'thread' : 'threads';
  const name = threads === undefined ? 'perpetuum' : `perpetuum, ${threads} ${plural}`;
  return { name, ours: true, tolerances, run };
}
