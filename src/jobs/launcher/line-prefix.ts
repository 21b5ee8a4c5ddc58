// Prefixes output lines with the time and the host, in runs of several hosts.
import { limits } from '../../base/limits.ts';
import type { JobEvent } from '../job.ts';

const twoDigits = (value: number) => String(value).padStart(2, '0');

/** `17:10:12 [1 node2] `, with the time of the call. */
export function createLinePrefix(rank: number, host: string): () => string {
  return () => {
    const now = new Date();
    const time = [now.getHours(), now.getMinutes(), now.getSeconds()].map(twoDigits).join(':');
    return `${time} [${rank} ${host}] `;
  };
}

/** True for events that are specific to one host. Rank 0 reports all other events for every host. */
export const isHostSpecific = ({ kind }: JobEvent): boolean => kind === 'warning' || kind === 'log';

/** Prefixes every line of a text that arrives in chunks. */
export class LinePrefixer {
  readonly #prefix: () => string;
  #rest = '';

  constructor(prefix: () => string) {
    this.#prefix = prefix;
  }

  push(text: string): string {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    // Breaks an endless line, so that it cannot fill the memory.
    if (this.#rest.length > limits.messageBytesMax) lines.push(this.#takeRest());
    return lines.map((line) => `${this.#prefix()}${line}\n`).join('');
  }

  /** Returns the last, unterminated line, if any. */
  flush(): string {
    const rest = this.#takeRest();
    return rest === '' ? '' : `${this.#prefix()}${rest}\n`;
  }

  #takeRest(): string {
    const rest = this.#rest;
    this.#rest = '';
    return rest;
  }
}
