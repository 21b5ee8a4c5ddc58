// Runs one test file or static check in a process of its own, so that a hang or a crash is one named failure.
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { setTimeout as delay } from 'node:timers/promises';
import { root } from '../setup.mjs';

/** A test that fails may leave sockets open: its process gets this long to end after the summary. */
const afterFailureMs = 3000;

const ticksPerSecond = 100;
let countedTicks = 0;

/** Processor time of the child processes that have ended since the last call. Only Linux reports it. */
function takeChildCpuSeconds() {
  if (process.platform !== 'linux') return undefined;
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
  const [userTicks, systemTicks] = fields.slice(13, 15).map(Number);
  const ticks = userTicks + systemTicks - countedTicks;
  countedTicks += ticks;
  return ticks / ticksPerSecond;
}

/** Waits for the processes of the build to end, whose time would otherwise count as that of the first test. */
export async function resetChildCpuSeconds() {
  const path = `/proc/self/task/${process.pid}/children`;
  const hasChildren = () => existsSync(path) && readFileSync(path, 'utf8') !== '';
  for (let tries = 0; tries < 200 && hasChildren(); tries++) await delay(10);
  takeChildCpuSeconds();
}

export function runNode(name, arguments_, timeoutMs, environment = {}) {
  return new Promise((resolve) => {
    const started = performance.now();
    const child = spawn(process.execPath, arguments_, {
      cwd: root,
      env: { ...process.env, FORCE_COLOR: '0', NO_COLOR: '1', ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    child.stdout.on('data', (text) => {
      output += text;
      if (!String(text).includes('Duration:') || !output.includes(' FAIL ')) return;
      setTimeout(() => child.kill('SIGKILL'), afterFailureMs).unref();
    });
    child.stderr.on('data', (text) => (output += text));
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    let cpuSeconds;
    child.on('exit', () => (cpuSeconds = takeChildCpuSeconds()));
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      if (timedOut) output += `\n${name}: no end after ${timeoutMs} ms, killed\n`;
      const seconds = (performance.now() - started) / 1000;
      // Of two processes that end together, the first gets the time of both.
      if (cpuSeconds === 0) cpuSeconds = seconds;
      resolve({ name, failed: code !== 0, code: code ?? signal, output, seconds, cpuSeconds });
    });
  });
}

/** Parsing a bundle's map takes seconds, and a failure has many frames. */
const sourceMaps = new Map();

/**
 * Maps locations in bundles to locations in the sources. Node could do it, but would read the source map of every file
 * that a process or thread loads: a twentieth of the total test time.
 */
export function mapToSources(output) {
  return output.replaceAll(
    /(?:file:\/\/)?(\/[^\s():]+\.c?js):(\d+):(\d+)/g,
    (location, file, line, column) => {
      if (!existsSync(`${file}.map`)) return location;
      if (!sourceMaps.has(file))
        sourceMaps.set(file, new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8'))));
      const { originalSource, originalLine } = sourceMaps.get(file).findEntry(line - 1, column - 1);
      if (originalSource === undefined) return location;
      return `${originalSource.replace(/^(\.\.\/)+/, '')}:${originalLine + 1}`;
    },
  );
}

/** Reads uvu's summary, whose total excludes skipped tests. A file that crashed or has no tests is one failure. */
export function countTests({ output, failed: hasFailed }) {
  const read = (word) => Number(new RegExp(`${word}:\\s+(\\d+)`).exec(output)?.[1] ?? 0);
  const [total, passed, skipped] = ['Total', 'Passed', 'Skipped'].map(read);
  const failed = total - passed;
  const isBroken = total + skipped === 0 || (hasFailed && failed === 0);
  return { passed, failed: isBroken ? failed + 1 : failed, skipped };
}
