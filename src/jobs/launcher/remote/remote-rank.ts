// The launcher's end of the ssh connection to a remote host: see protocol.ts.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { isError } from '../../../base/built-ins.ts';
import type { Fault } from '../../../base/errors.ts';
import type { ToHost } from '../channel.ts';
import { describeExit, OutputTail } from '../exit-diagnosis.ts';
import { endChild, outputTailMs, onExit, forwardOutput } from '../rank-process.ts';
import type { RankListener, RankProcess } from '../rank-process.ts';
import type { CodePackage } from './bootstrap.ts';
import { encodeFrame, FrameReader } from './frames.ts';
import { helloMark, type FromAgent, type Hello, type ToAgent } from './protocol.ts';
import { nodeFault, noSshFault, sshCommand, sshFault } from './ssh.ts';
import type { RankEnd } from '../monitor-machine.ts';

export type RemoteOptions = {
  readonly ssh: readonly string[];
  /** `host` or `user@host`. */
  readonly host: string;
  /** The package of code (see packCode): the same for all hosts. */
  readonly code: CodePackage;
  /** The host's entry file in the package. */
  readonly entry: string;
  readonly cwd: string;
  readonly wideTiles: string | undefined;
  readonly acceptsNotice: boolean;
};

/** Maximum bytes that a login shell may print before the greeting. */
const bannerBytesMax = 64 * 1024;

/** Waits for the greeting line that precedes the messages. Everything before it is shell output. */
class Greeting {
  #text = Buffer.alloc(0);

  /** Returns the greeting and the bytes after it, once it is complete. @throws if too many other bytes come first */
  push(chunk: Buffer): { hello: Hello; rest: Buffer } | undefined {
    this.#text = Buffer.concat([this.#text, chunk]);
    const mark = this.#text.indexOf(`\n${helloMark}`);
    const end = mark < 0 ? -1 : this.#text.indexOf('\n', mark + 1);
    if (end >= 0) {
      const line = this.#text.subarray(mark + 1 + helloMark.length, end).toString();
      return { hello: JSON.parse(line) as Hello, rest: this.#text.subarray(end + 1) };
    }
    if (this.#text.length > bannerBytesMax) throw new Error('no greeting');
    return undefined;
  }
}

export function startRemoteRank(options: RemoteOptions, listener: RankListener): RankProcess {
  return new RemoteRank(options, listener);
}

class RemoteRank implements RankProcess {
  readonly #options: RemoteOptions;
  readonly #listener: RankListener;
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #outputTail = new OutputTail();
  readonly #greeting = new Greeting();
  readonly #frames = new FrameReader();
  #hello: Hello | undefined;
  /** Frames must follow the package. */
  #hasSentCode = false;
  #refusal: Fault | undefined;
  #exited: Extract<FromAgent, { kind: 'exit' }> | undefined;
  #ended = false;

  constructor(options: RemoteOptions, listener: RankListener) {
    this.#options = options;
    this.#listener = listener;
    const [command = '', ...args] = sshCommand(options.ssh, options.host);
    // A separate session: Ctrl-C in the terminal must not end ssh before the host has stopped.
    const ssh = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'], detached: true });
    this.#ssh = ssh;
    // Stream errors are ignored: ssh is about to end, and its exit is reported instead.
    ssh.stdin.on('error', () => undefined);
    ssh.stdout.on('error', () => undefined);
    ssh.stdout.on('data', (chunk: Buffer) => this.#read(chunk));
    forwardOutput(ssh.stderr, this.#outputTail, listener);
    ssh.on('error', (error) => {
      if (ssh.pid !== undefined) return;
      this.#refusal = noSshFault(command, error.message);
      this.#end(null);
    });
    onExit(ssh, (code) => () => this.#end(code));
  }

  send(message: ToHost): void {
    if (this.#hasSentCode) return this.#write(message);
    // There is no host process yet, so there is nothing to stop gracefully.
    this.#ssh.stdin.end();
    endChild(this.#ssh, 'SIGTERM');
  }

  sendHeartbeat(): void {
    if (this.#hasSentCode) this.#write({ kind: 'beat' });
  }

  kill(): void {
    // When stdin ends, the agent kills the host process and removes its files.
    this.#ssh.stdin.end();
    if (!this.#hasSentCode) endChild(this.#ssh, 'SIGTERM');
  }

  release(): void {
    endChild(this.#ssh, 'SIGKILL');
    for (const stream of [this.#ssh.stdin, this.#ssh.stdout, this.#ssh.stderr]) stream.destroy();
  }

  cores(): number {
    return this.#hello?.cores ?? 1;
  }

  #write(message: ToAgent): void {
    if (this.#ssh.stdin.writable) this.#ssh.stdin.write(encodeFrame(message));
  }

  #read(chunk: Buffer): void {
    try {
      if (this.#hello !== undefined) {
        const frames = this.#frames.push(chunk);
        // A long message may take its time.
        if (frames.length === 0) this.#listener.message({ kind: 'alive' });
        for (const frame of frames) this.#onMessage(frame as FromAgent);
        return;
      }
      const greeting = this.#greeting.push(chunk);
      if (greeting) this.#greet(greeting);
    } catch (thrown) {
      const reason = isError(thrown) ? thrown.message : String(thrown);
      const next = 'does its login shell print something? non-interactive logins must be silent';
      const message = `${this.#options.host}: the response is not from perpetuum: ${reason}\n${next}`;
      this.#refuse({ code: 'ERR_PEER_LOST', message });
    }
  }

  #greet(greeting: { hello: Hello; rest: Buffer }): void {
    const { host, code, entry, cwd, wideTiles, acceptsNotice } = this.#options;
    this.#hello = greeting.hello;
    const versionFault = nodeFault(host, greeting.hello.node);
    if (versionFault !== undefined) return this.#refuse(versionFault);
    this.#listener.message({ kind: 'alive' });
    void code.encode(greeting.hello.code).then((bytes) => {
      if (!this.#ssh.stdin.writable) return;
      this.#ssh.stdin.write(bytes);
      this.#hasSentCode = true;
      this.#write({ kind: 'start', entry, cwd, wideTiles, acceptsNotice });
    });
    this.#read(greeting.rest);
  }

  #onMessage(message: FromAgent): void {
    if (message.kind === 'note') this.#listener.text(`${message.text}\n`);
    else if (message.kind !== 'exit') this.#listener.message(message);
    else {
      this.#exited = message;
      // Waits for the last output, which may still arrive on stderr.
      setTimeout(() => this.#end(null), outputTailMs);
    }
  }

  #refuse(fault: Fault): void {
    this.#refusal ??= fault;
    this.#ssh.stdin.end();
    endChild(this.#ssh, 'SIGTERM');
  }

  #end(code: number | null): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#ssh.stdin.end();
    this.#listener.ended({ ...this.#describeEnd(code), outputTail: this.#outputTail.lines() });
  }

  /** `code`: exit code of ssh. */
  #describeEnd(code: number | null): Omit<RankEnd, 'outputTail'> {
    const exited = this.#exited;
    if (this.#refusal !== undefined) return { code, signal: null, fault: this.#refusal };
    if (exited !== undefined) return { code: exited.code, signal: exited.signal };
    if (this.#hello === undefined) {
      const fault = sshFault(this.#options.host, code, this.#outputTail.lines());
      return { code, signal: null, fault };
    }
    const how = describeExit({ code, signal: null });
    return { code, signal: null, how: `its connection ended (ssh ${how})` };
  }
}
