// The agent runs on a remote host. It passes messages between the launcher and the host process, and cleans up after
// that process has ended. See protocol.ts.
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import { listRevectorizerFlags, writeWideTilesSetting } from '../../../base/revectorizer.ts';
import { isFromHost } from '../channel.ts';
import { hostFlags } from '../fork-host.ts';
import { keepFolderFresh } from '../../../base/stale-folders.ts';
import { TempFolders } from '../temp-folders.ts';
import { encodeFrame, FrameReader } from './frames.ts';
import type { FromAgent, AgentBoot, ToAgent } from './protocol.ts';

export type AgentEnvironment = AgentBoot & {
  readonly input: NodeJS.ReadStream;
  readonly output: NodeJS.WriteStream;
  /** Ends this process. */
  readonly exit: (code: number) => void;
  /** Calls `handler` on SIGTERM, which then no longer ends this process. */
  readonly catchTermination: (handler: () => void) => void;
};

type HostListener = {
  readonly send: (message: FromAgent) => void;
  /** May be called more than once. */
  readonly finish: (code: number | null, signal: string | null) => void;
};

/** Starts the host process from the unpacked code, in the launcher's working directory if that exists here. */
function startHost(
  folder: string,
  { entry, cwd, wideTiles }: Extract<ToAgent, { kind: 'start' }>,
  { send, finish }: HostListener,
): ChildProcess {
  const directory = [cwd, attempt(homedir)].find((path) => path && existsSync(path)) ?? tmpdir();
  if (directory !== cwd) {
    const text = `the folder ${cwd} does not exist here: relative paths are resolved against ${directory}`;
    send({ kind: 'note', text });
  }
  if (wideTiles) writeWideTilesSetting(wideTiles);
  const host = fork(join(folder, 'build/dist', entry), [folder], {
    // An explicit `execArgv`, so that the child does not inherit this process's `-e` program.
    cwd: directory,
    serialization: 'advanced',
    execArgv: [...hostFlags, ...listRevectorizerFlags()],
    // Standard output carries the frames to the launcher, so programs print to standard error.
    stdio: ['ignore', 2, 2, 'ipc'],
  });
  const tempFolders = new TempFolders();
  host.on('message', (message) => {
    if (!isFromHost(message)) return;
    tempFolders.onMessage(message);
    send(message);
  });
  host.on('exit', (code, signal) => {
    tempFolders.remove();
    finish(code, signal);
  });
  host.on('error', (error) => {
    if (host.pid !== undefined) return;
    send({ kind: 'note', text: `the host process could not be started: ${error.message}` });
    finish(1, null);
  });
  return host;
}

export function serveAgent(environment: AgentEnvironment): void {
  const { folder, rest, input, output, exit, catchTermination } = environment;
  keepFolderFresh(folder);
  const frames = new FrameReader();
  let host: ChildProcess | undefined;
  let ended = false;
  let silentTicks = 0;
  const send = (message: FromAgent, then?: () => void) => {
    output.write(encodeFrame(message), () => then?.());
  };
  const finish = (code: number | null, signal: string | null) => {
    if (ended) return;
    ended = true;
    rmSync(folder, { recursive: true, force: true });
    // If the launcher is gone, the write fails, but the callback still runs.
    send({ kind: 'exit', code, signal }, () => exit(0));
  };
  const quit = () => {
    const running = host?.pid !== undefined && host.exitCode === null && host.signalCode === null;
    if (!running) return finish(null, null);
    host?.kill('SIGKILL');
    // The folder is removed even if the process survives SIGKILL.
    setTimeout(() => finish(null, 'SIGKILL'), limits.killGraceMs);
  };
  const onMessage = (message: ToAgent) => {
    if (message.kind === 'start') {
      if (message.acceptsNotice) catchTermination(() => send({ kind: 'notice' }));
      host = startHost(folder, message, { send, finish });
    } else if (message.kind !== 'beat' && host?.connected) host.send(message, () => undefined);
  };
  const read = (chunk: Buffer) => {
    silentTicks = 0;
    try {
      for (const message of frames.push(chunk)) onMessage(message as ToAgent);
    } catch {
      quit();
    }
  };
  input.on('data', read);
  input.on('end', quit);
  input.on('error', quit);
  output.on('error', quit);
  setInterval(() => {
    silentTicks += 1;
    if (silentTicks * limits.aliveMs >= limits.hostSilenceMs) quit();
  }, limits.aliveMs);
  if (rest.length > 0) read(rest);
  input.resume();
}
