// The host processes of an elastic launch that are in no attempt. Starting one shows whether its machine is up, and the
// next attempt takes it over, so that it begins only on hosts that have answered.
import type { RankStarter } from './attempt.ts';
import type { ToHost } from './channel.ts';
import type { StandbyInput } from './elastic-machine.ts';
import type { RankPlan } from './plan.ts';
import type { RankListener, RankProcess } from './rank-process.ts';

/** A process's output is kept until an attempt takes it over. That of a failed start is in its fault. */
const outputCharactersMax = 4096;

type Standby = {
  readonly process: RankProcess;
  output: string;
  listener: RankListener | undefined;
};

type StandbyOptions = {
  readonly hosts: readonly RankPlan[];
  readonly start: RankStarter;
  readonly err: NodeJS.WriteStream;
  readonly feed: (input: StandbyInput) => void;
};

export class StandbyPool {
  readonly #options: StandbyOptions;
  readonly #standbys = new Map<number, Standby>();

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  connect(member: number): void {
    const { hosts, start, err, feed } = this.#options;
    const report = (input: StandbyInput) => {
      if (this.#standbys.get(member) === standby) feed(input);
    };
    const process = start(hosts[member]!, {
      err,
      message: (message) =>
        standby.listener
          ? standby.listener.message(message)
          : report({ kind: 'standbyMessage', member, message }),
      text(text) {
        if (standby.listener) standby.listener.text(text);
        else standby.output = (standby.output + text).slice(-outputCharactersMax);
      },
      ended: (end) =>
        standby.listener
          ? standby.listener.ended(end)
          : report({ kind: 'standbyExit', member, end }),
    });
    const standby: Standby = { process, output: '', listener: undefined };
    this.#standbys.set(member, standby);
  }

  disconnect(member: number): void {
    this.#standbys.get(member)?.process.release();
    this.#standbys.delete(member);
  }

  send(member: number, message: ToHost): void {
    this.#standbys.get(member)?.process.send(message);
  }

  /** Hands over the process of a host that is ready. `listener` hears of that as from a new process. */
  take(member: number, listener: RankListener): RankProcess {
    const standby = this.#standbys.get(member)!;
    this.#standbys.delete(member);
    standby.listener = listener;
    listener.text(standby.output);
    listener.message({ kind: 'ready' });
    return standby.process;
  }

  sendHeartbeat(): void {
    for (const { process } of this.#standbys.values()) process.sendHeartbeat();
  }

  release(): void {
    for (const member of this.#standbys.keys()) this.disconnect(member);
  }
}
