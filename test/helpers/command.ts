// The real command line (build/test/cli.js) and other scripts as child processes.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { all } from './long.ts';

/** A file of build/test, where the tests lie. */
export const built = (name: string) => fileURLToPath(new URL(`./${name}`, import.meta.url));
/** The package's folder. */
export const packageFolder = fileURLToPath(new URL('../../', import.meta.url));

/** The long suites have commands that take minutes. */
const limitMs = all ? 600_000 : 120_000;

export type ProcessResult = {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
};

export type RunningProcess = {
  readonly child: ChildProcess;
  readonly ended: Promise<ProcessResult>;
  /** Resolves when a stream, by default standard output, contains `text`, or the process has ended. */
  waitForText(text: string | RegExp, stream?: 'out' | 'err'): Promise<void>;
};

/**
 * Starts a script with Node; killed when it does not end within the limit. `within` stands before
 * the command, as `ip netns exec NAME`.
 */
export function startScript(
  script: string,
  args: readonly string[],
  cwd = packageFolder,
  within: readonly string[] = [],
): RunningProcess {
  const [command = '', ...words] = [...within, process.execPath, script, ...args];
  const child = spawn(command, words, {
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let [out, err, over] = ['', '', false];
  const waiting = new Set<() => void>();
  const notify = () => waiting.forEach((one) => one());
  child.stdout?.on('data', (text: Buffer) => {
    out += text.toString();
    notify();
  });
  child.stderr?.on('data', (text: Buffer) => {
    err += text.toString();
    notify();
  });
  const timer = setTimeout(() => child.kill('SIGKILL'), limitMs);
  const ended = new Promise<ProcessResult>((resolve) => {
    child.on('close', (code) => {
      clearTimeout(timer);
      over = true;
      notify();
      resolve({ code, out, err });
    });
  });
  const waitForText: RunningProcess['waitForText'] = (text, stream = 'out') =>
    new Promise<void>((resolve) => {
      const one = () => {
        const seen = { out, err }[stream];
        if (!over && !(typeof text === 'string' ? seen.includes(text) : text.test(seen))) return;
        waiting.delete(one);
        resolve();
      };
      waiting.add(one);
      one();
    });
  return { child, ended, waitForText };
}

export const start = (args: readonly string[], cwd?: string) =>
  startScript(built('cli.js'), args, cwd);

export const perpetuum = (args: readonly string[], cwd?: string) => start(args, cwd).ended;

/** The last line of --json. */
export function lastEvent({ out }: ProcessResult): Record<string, unknown> {
  return JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Record<string, unknown>;
}

/** Resolves to whether the process is gone, waiting for it a little. */
export async function isGone(pid: number): Promise<boolean> {
  for (let waited = 0; waited < 5000; waited += 20) {
    try {
      process.kill(pid, 0);
    } catch {
      return true;
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return false;
}

/** Entries of a folder for temporary files, without the list of runs that `perpetuum status` reads, which stays. */
export const listLeftovers = (temporary: string): readonly string[] =>
  readdirSync(temporary).filter((name) => name !== `perpetuum-${userInfo().uid}`);

/** Runs `body` with a temporary folder that is removed afterwards. */
export async function withFolder<T>(body: (folder: string) => T | Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
  try {
    return await body(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** A port of the loopback that no program listens on. */
export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === 'object' && address !== null ? address.port : 0;
}
