// Scripts for browsers in a context without anything of Node: with the globals of a page that is not isolated.
import { createContext, runInContext } from 'node:vm';
import type { MessagePort } from 'node:worker_threads';

export type WebContext = {
  /** Value of an expression, awaited. */
  evaluate<T>(expression: string): Promise<T>;
  /** Ends what keeps this process alive. */
  close(): void;
};

/** `more`: further globals. */
export function createWebContext(script: string, more: object = {}): WebContext {
  const ports: MessagePort[] = [];
  const page = createContext({
    AbortController,
    AbortSignal,
    Blob,
    CompressionStream,
    DecompressionStream,
    MessageChannel: function () {
      const channel = new MessageChannel();
      ports.push(channel.port1, channel.port2);
      return channel;
    },
    Response,
    TextDecoder,
    URL,
    TextEncoder,
    clearInterval,
    clearTimeout,
    console,
    performance,
    setInterval,
    setTimeout,
    structuredClone,
    ...more,
  });
  runInContext(`delete globalThis.SharedArrayBuffer; ${script}`, page);
  return {
    evaluate: <T>(expression: string) =>
      runInContext(`(async () => (${expression}))()`, page) as Promise<T>,
    close: () => ports.forEach((port) => port.close()),
  };
}
