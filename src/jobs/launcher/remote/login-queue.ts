// Starts remote hosts when login-machine.ts says so. To the rest of the launcher, a host whose login is queued or repeated
// is one that is slow to start.
import type { RankEnd } from '../monitor-machine.ts';
import type { RankListener, RankProcess } from '../rank-process.ts';
import { LoginMachine, type LoginInput } from './login-machine.ts';
import { isDroppedLogin } from './ssh.ts';

type Login = {
  readonly connect: (listener: RankListener) => RankProcess;
  readonly listener: RankListener;
  /** Undefined while the login is queued. */
  process?: RankProcess | undefined;
  /** The end of its last connection. */
  end: RankEnd;
};

export class LoginQueue {
  readonly #machine = new LoginMachine();
  /** Those whose host has not greeted yet. */
  readonly #logins = new Map<number, Login>();
  #count = 0;

  start(host: string, connect: Login['connect'], listener: RankListener): RankProcess {
    const id = this.#count++;
    const end = { code: null, signal: null, outputTail: [] };
    const login: Login = { connect, listener, end };
    this.#logins.set(id, login);
    this.#feed({ kind: 'request', login: id, host });
    // Before the greeting, every message is a request to stop.
    const stop = (forward: (process: RankProcess) => void) => {
      const wasPending = this.#close(id, 'cancelled');
      if (login.process) forward(login.process);
      else if (wasPending) listener.ended(end);
    };
    return {
      send: (message) => stop((process) => process.send(message)),
      kill: () => stop((process) => process.kill()),
      release: () => void (this.#close(id, 'cancelled'), login.process?.release()),
      sendHeartbeat: () => login.process?.sendHeartbeat(),
      cores: () => login.process?.cores() ?? 1,
    };
  }

  /** Called every limits.aliveMs. */
  tick(): void {
    this.#feed({ kind: 'tick' });
  }

  /** False if the login was over already. */
  #close(login: number, kind: 'greeted' | 'failed' | 'cancelled'): boolean {
    const wasPending = this.#logins.delete(login);
    if (wasPending) this.#feed({ kind, login });
    return wasPending;
  }

  #feed(input: LoginInput): void {
    for (const { kind, login: id } of this.#machine.step(input)) {
      const login = this.#logins.get(id);
      if (login === undefined) continue;
      if (kind === 'open') this.#open(id, login);
      else if (kind === 'waiting') login.listener.message({ kind: 'alive' });
      else if (this.#logins.delete(id)) login.listener.ended(login.end);
    }
  }

  #open(id: number, login: Login): void {
    const { listener } = login;
    login.process = login.connect({
      ...listener,
      message: (message) => {
        this.#close(id, 'greeted');
        listener.message(message);
      },
      ended: (end) => {
        if (this.#logins.has(id) && isDroppedLogin(end.outputTail)) {
          [login.process, login.end] = [undefined, end];
          return this.#feed({ kind: 'dropped', login: id });
        }
        this.#close(id, 'failed');
        listener.ended(end);
      },
    });
  }
}
