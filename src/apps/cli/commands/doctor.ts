// perpetuum doctor: checks whether this machine can run perpetuum, and how it could be faster.
import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { cpus, freemem } from 'node:os';
import { isSupportedNode, supportedNodeVersions } from '../../../base/node-versions.ts';
import { readSystemFile } from '../../../base/resource-limits.ts';
import { advice as platformAdvice } from '../../../base/platform-advice.ts';
import { SystemError, toFault, type Fault } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { formatBytes } from '../../../base/format.ts';
import { getMemoryLimit } from '../../../base/resource-limits.ts';
import { limits } from '../../../base/limits.ts';
import { usableCores } from '../../../base/cores.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { monitorJob } from '../../../jobs/launcher/monitor.ts';
import type { Renderer } from '../../../jobs/launcher/renderer.ts';
import {
  readWideTilesSetting,
  testedNodeVersions,
  wideTilesVariable,
} from '../../../base/revectorizer.ts';
import { chooseVariant, compileKernels } from '../../../engine/memory/kernels.ts';
import { usesWideTiles } from '../../../engine/memory/wide-tiles.ts';
import { parseCommandLine } from '../arguments/parse.ts';
import type { Environment } from '../environment.ts';
import { findExampleData } from './demo.ts';

/** `bad`: perpetuum cannot run here; `advice`: it could run better. */
export type Check = {
  readonly state: 'ok' | 'advice' | 'bad';
  readonly what: string;
  readonly found: string;
  readonly advice?: string;
};

const freeDiskBytes = 1e9;
const freeMemoryBytes = 1e9;

function runProbe(what: string, advice: string, probe: () => string): Check {
  try {
    return { state: 'ok', what, found: probe() };
  } catch (error) {
    return { state: 'bad', what, found: `no: ${(error as Error).message}`, advice };
  }
}

export function checkNode(version: string): Check {
  const what = 'Node.js';
  if (isSupportedNode(version)) return { state: 'ok', what, found: version };
  const advice = `install Node.js ${supportedNodeVersions}`;
  return { state: 'bad', what, found: version, advice };
}

function checkCores(): Check {
  const cores = usableCores();
  const model = cpus()[0]?.model.trim() ?? 'unknown processor';
  const threads = defaultThreads();
  const slow = threads < cores ? `, ${threads} threads by default` : '';
  return { state: 'ok', what: 'cores', found: `${cores} usable${slow}, ${model}` };
}

/** Bytes of free pages and caches on macOS, from the output of `vm_stat`. */
export function parseReclaimableBytes(text: string): number | undefined {
  const page = Number(/page size of (\d+) bytes/.exec(text)?.[1]);
  const pages = (kind: string) =>
    Number(new RegExp(`^Pages ${kind}: +(\\d+)`, 'm').exec(text)?.[1]);
  const kinds = ['free', 'inactive', 'speculative', 'purgeable'];
  const bytes = page * kinds.reduce((sum, kind) => sum + (pages(kind) || 0), 0);
  return bytes > 0 ? bytes : undefined;
}

/** Bytes available to programs. Respects a container's memory limit. */
function availableMemory(): number {
  if (process.platform !== 'darwin') return process.availableMemory();
  try {
    const options = { encoding: 'utf8', timeout: 1000 } as const;
    return parseReclaimableBytes(execFileSync('/usr/bin/vm_stat', options)) ?? freemem();
  } catch {
    return freemem();
  }
}

function checkMemory(): Check {
  const free = availableMemory();
  const found = `${formatBytes(getMemoryLimit())}, ${formatBytes(free)} free`;
  if (free >= freeMemoryBytes) return { state: 'ok', what: 'memory', found };
  return { state: 'advice', what: 'memory', found, advice: 'close other programs' };
}

// (module (func (result v128) i32.const 0 i8x16.splat))
const SIMD_PROBE = Uint8Array.of(
  ...[0, 97, 115, 109, 1, 0, 0, 0, 1, 5, 1, 96, 0, 1, 123],
  ...[3, 2, 1, 0, 10, 8, 1, 6, 0, 65, 0, 253, 15, 11],
);

function checkSimd(): Check {
  const update = 'use a processor and a Node.js that have WebAssembly SIMD';
  return runProbe('SIMD', update, () => {
    if (!WebAssembly.validate(SIMD_PROBE)) throw new Error('refused by this Node.js');
    return 'yes, 128 bits';
  });
}

function checkRelaxed(): Check {
  const what = 'relaxed SIMD';
  const variant = runProbe(what, 'unset PERPETUUM_KERNELS', () =>
    chooseVariant({ reproducible: false }),
  );
  if (variant.state === 'bad' || variant.found === 'relaxed') {
    return { ...variant, found: variant.found === 'relaxed' ? 'yes' : variant.found };
  }
  const advice = 'fused multiply-add needs the npm package; unset PERPETUUM_KERNELS if it is set';
  return { state: 'advice', what, found: `no: ${variant.found} kernels`, advice };
}

function checkTiles(): Check {
  return runProbe('matrix tiles', `unset ${wideTilesVariable}`, () => {
    if (usesWideTiles()) return '256 bits';
    if (readWideTilesSetting() === 'off') return `128 bits: ${wideTilesVariable} is off`;
    return `128 bits; 256 need AVX2 and Node.js ${testedNodeVersions.join(' or ')}`;
  });
}

function checkKernels(): Check {
  return runProbe('kernels', 'rebuild or reinstall perpetuum', () => {
    compileKernels('release');
    return 'compiled';
  });
}

function checkSharedMemory(): Check {
  return runProbe('shared memory', platformAdvice.addressSpace, () => {
    const pages = limits.memoryBytes / 65536;
    // Pages take no memory until they are written, and the space is freed at once.
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
    return `${memory.buffer.byteLength / 2 ** 30} GiB can be reserved`;
  });
}

const hugePagesPath = '/sys/kernel/mm/transparent_hugepage/enabled';

/**
 * Checks Linux's setting of huge pages, such as `always [madvise] never`, where brackets mark the active mode.
 * WebAssembly memory gets huge pages only with `always`.
 */
export function checkHugePages(setting: string | undefined): Check {
  const what = 'huge pages';
  const chosen = /\[(\w+)\]/.exec(setting ?? '')?.[1];
  if (chosen === undefined) return { state: 'ok', what, found: 'not available on this system' };
  if (chosen === 'always') return { state: 'ok', what, found: 'always' };
  const advice = `large sparse models run up to 3 times faster with: echo always > ${hugePagesPath}`;
  return { state: 'advice', what, found: chosen, advice };
}

function checkDisk(): Check {
  return runProbe('free disk', 'run in a folder that exists and is readable', () => {
    const { bavail, bsize } = statfsSync(process.cwd());
    const found = `${formatBytes(bavail * bsize)} in this folder`;
    return bavail * bsize < freeDiskBytes ? `${found}: models may not fit` : found;
  });
}

/** `train` trains a model and returns its description. */
export async function checkTraining(train: () => Promise<string>): Promise<Check> {
  const what = 'training';
  try {
    return { state: 'ok', what, found: await train() };
  } catch (thrown) {
    const [found = '', ...advice] = (thrown as Error).message.split('\n');
    return { state: 'bad', what, found, ...(advice.length > 0 && { advice: advice.join(' ') }) };
  }
}

/** Deadline of the trial training. */
const trialMs = 60_000;

/**
 * Trains a small model like `train`, in a host process and on its threads, to check that everything works together.
 * Returns a description of the training. @throws the error that `train` would report
 */
async function runTrialTraining({ models, startHost, streams }: Environment): Promise<string> {
  const line = ['train', 'mlr', findExampleData('digits.csv.gz'), '--max-iter', '5'];
  const request = parseCommandLine(line, models);
  let summary: string | undefined;
  let fault: Fault = toFault('the host process exited without a result');
  const silent = () => undefined;
  const renderer: Renderer = {
    show: silent,
    passThrough: silent,
    tick: silent,
    remark: silent,
    result(done) {
      if (done.command !== 'train') return;
      const { threads, seconds } = done.result;
      summary = `${line[1]} on ${threads} ${threads === 1 ? 'thread' : 'threads'}`;
      summary += ` in ${seconds.total.toFixed(1)} s`;
    },
    failure(error) {
      fault = error;
    },
  };
  if (request.kind === 'job') {
    await monitorJob({ job: request.job, deadlineMs: trialMs, renderer, startHost, streams });
  }
  if (summary !== undefined) return summary;
  throw new SystemError(fault.code, msg`${fault.code} ${fault.message}`);
}

export function runChecks(): readonly Check[] {
  return [
    checkNode(process.versions.node),
    checkCores(),
    checkMemory(),
    checkSimd(),
    checkRelaxed(),
    checkTiles(),
    checkSharedMemory(),
    checkKernels(),
    // The file exists only on Linux, and only if its kernel supports huge pages.
    checkHugePages(readSystemFile(hugePagesPath)),
    checkDisk(),
  ];
}

export function formatChecks(checks: readonly Check[]): string {
  const marks = { ok: 'ok', advice: 'hint', bad: 'BAD' };
  const rows = checks.map(({ state, what, found, advice }) => {
    const more = advice === undefined ? '' : `${' '.repeat(22)}${advice}\n`;
    return `${marks[state].padEnd(6)}${what.padEnd(16)}${found}\n${more}`;
  });
  const bad = checks.filter((check) => check.state === 'bad').length;
  const verdict =
    bad === 0 ? 'This machine can run perpetuum.' : `${bad} of ${checks.length} checks failed.`;
  return `${rows.join('')}\n${verdict}\n`;
}

export function isReady(checks: readonly Check[]): boolean {
  return checks.every((check) => check.state !== 'bad');
}

export async function runDoctor(_: object, environment: Environment): Promise<number> {
  const checks = [...runChecks(), await checkTraining(() => runTrialTraining(environment))];
  environment.streams.out.write(formatChecks(checks));
  return isReady(checks) ? 0 : 1;
}
