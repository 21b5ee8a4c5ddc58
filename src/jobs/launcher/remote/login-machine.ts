// Decides when the launcher logs in to a host, as a pure state machine for login-queue.ts. Many hosts may be behind one
// sshd, which by default drops connections once ten have not logged in yet (MaxStartups).
//
//   queued ── a slot is free ──▶ open ── the host greets, or ssh fails ──▶ over
//      ▲                           │
//      └──── sshd has dropped it ──┘
//
// A machine that is off answers late or never. So until sshd drops one, a login keeps its slot only for limits.loginSlotMs,
// and hosts whose last login failed come last.
import { limits } from '../../../base/limits.ts';

export type LoginInput =
  | { readonly kind: 'request'; readonly login: number; readonly host: string }
  | { readonly kind: 'greeted' | 'dropped' | 'failed' | 'cancelled'; readonly login: number }
  | { readonly kind: 'tick' };

/** `waiting`: it is queued, so its host is not silent. `giveUp`: it was dropped too often. */
export type LoginOutput = { readonly kind: 'open' | 'waiting' | 'giveUp'; readonly login: number };

type Login = {
  readonly login: number;
  readonly host: string;
  isOpen: boolean;
  /** When it was opened, or when it may be. */
  atMs: number;
  drops: number;
};

export class LoginMachine {
  readonly #logins = new Map<number, Login>();
  readonly #failedHosts = new Set<string>();
  #isCrowded = false;
  #nowMs = 0;

  step(input: LoginInput): readonly LoginOutput[] {
    // The launcher cancels many logins at once, so the next in line would be opened in vain.
    return [...this.#apply(input), ...(input.kind === 'cancelled' ? [] : this.#admit())];
  }

  #apply(input: LoginInput): readonly LoginOutput[] {
    if (input.kind === 'tick') {
      this.#nowMs += limits.aliveMs;
      const queued = [...this.#logins.values()].filter(({ isOpen }) => !isOpen);
      return queued.map(({ login }) => ({ kind: 'waiting', login }));
    }
    const { kind, login } = input;
    if (kind === 'request') {
      this.#logins.set(login, { login, host: input.host, isOpen: false, atMs: 0, drops: 0 });
      return [];
    }
    const entry = this.#logins.get(login);
    if (entry === undefined) return [];
    if (kind === 'dropped' && entry.drops < limits.loginRetriesMax) {
      [this.#isCrowded, entry.isOpen] = [true, false];
      entry.atMs = this.#nowMs + limits.aliveMs * 2 ** entry.drops++;
      return [];
    }
    this.#logins.delete(login);
    if (kind === 'greeted') this.#failedHosts.delete(entry.host);
    else if (entry.isOpen) this.#failedHosts.add(entry.host);
    return kind === 'dropped' ? [{ kind: 'giveUp', login }] : [];
  }

  #admit(): readonly LoginOutput[] {
    const all = [...this.#logins.values()];
    const hasSlot = ({ isOpen, atMs }: Login) =>
      isOpen && (this.#isCrowded || this.#nowMs - atMs < limits.loginSlotMs);
    const hasFailed = ({ host }: Login) => Number(this.#failedHosts.has(host));
    const admitted = all
      .filter(({ isOpen, atMs }) => !isOpen && atMs <= this.#nowMs)
      .sort((a, b) => hasFailed(a) - hasFailed(b))
      .slice(0, Math.max(0, limits.loginsMax - all.filter(hasSlot).length));
    for (const entry of admitted) [entry.isOpen, entry.atMs] = [true, this.#nowMs];
    return admitted.map(({ login }) => ({ kind: 'open', login }));
  }
}
