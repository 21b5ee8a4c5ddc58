// Decides whether the failure of an elastic launch's attempt is put down to some of its hosts. They are then set aside, and
// the run goes on. A host is on probation until the run has trained with it, and has gone on to another attempt. Pure.
//
// If the hosts were innocent, the fault comes again without them, and then ends the run.
import type { Fault } from '../../base/errors.ts';
import type { Loss } from './launcher-machine.ts';

type ProbationConfig = { readonly hosts: number; readonly hostsMin: number };

type AttemptEnd = {
  /** By rank. */
  readonly members: readonly number[];
  readonly fault: Fault;
  readonly loss: Loss | undefined;
};

export class Probation {
  readonly #config: ProbationConfig;
  readonly #trusted = new Set<number>();
  /** Of the current attempt. */
  #hasProgress = false;
  /** Attempts in a row that have ended with suspects, and without progress. */
  #futile = 0;

  constructor(config: ProbationConfig) {
    this.#config = config;
  }

  /** The first hosts that train have no others to be compared with. */
  onProgress(members: readonly number[]): void {
    if (this.#trusted.size === 0) this.#trust(members);
    [this.#hasProgress, this.#futile] = [true, 0];
  }

  /** The hosts to set aside after an attempt; none if it was paused, or has failed for another reason. */
  judge(end: AttemptEnd): readonly number[] {
    const { hosts, hostsMin } = this.#config;
    const suspects = this.#findSuspects(end);
    const areNeeded = this.#trusted.size === 0 && hosts - suspects.length < hostsMin;
    const isGuilty = suspects.length > 0 && !areNeeded && this.#futile++ < 2 * hosts;
    if (!isGuilty && this.#hasProgress) this.#trust(end.members);
    this.#hasProgress = false;
    return isGuilty ? suspects : [];
  }

  #trust(members: readonly number[]): void {
    for (const member of members) this.#trusted.add(member);
  }

  #findSuspects({ members, fault, loss }: AttemptEnd): readonly number[] {
    const lost = loss?.rank === undefined ? undefined : members[loss.rank]!;
    if (loss?.unreachable === 'refused') return [lost!];
    if (fault.isUnanswered || ['ERR_ABORTED', 'ERR_NOT_FINITE'].includes(fault.code)) return [];
    const isBlameless = fault.code === 'ERR_PEER_LOST' && !loss?.isSelfInflicted;
    if (isBlameless && this.#hasProgress) return [];
    if (this.#trusted.size === 0) {
      // At the start, only a failure to meet points to the hosts rather than to the job. The minimum gets one try alone.
      const haveNotMet = isBlameless && lost === undefined && this.#futile === 0;
      return haveNotMet ? members.slice(this.#config.hostsMin) : [];
    }
    return (lost === undefined ? members : [lost]).filter((member) => !this.#trusted.has(member));
  }
}
