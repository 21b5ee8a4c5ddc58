// Node globals that the library uses. The build imports them where needed, so the page's globals are untouched.
export { Buffer } from 'buffer';

type SetImmediate = (call: () => void) => void;

/** Emulates `setImmediate` with a MessageChannel: a message arrives after pending events, but sooner than a timer. */
function createMessageScheduler(): SetImmediate {
  const { port1, port2 } = new MessageChannel();
  const waiting: (() => void)[] = [];
  port1.addEventListener('message', () => waiting.shift()?.());
  port1.start();
  return (call) => {
    waiting.push(call);
    port2.postMessage(null);
  };
}

/** Environments that have `setImmediate`, such as servers that render pages, keep theirs. */
export const setImmediate: SetImmediate =
  'setImmediate' in globalThis ? globalThis.setImmediate : createMessageScheduler();

const noop = () => undefined;

export const process = {
  platform: 'browser',
  pid: 1,
  env: {},
  emitWarning: (warning: string | Error) => console.warn(warning),
  resourceUsage: () => ({ maxRSS: 0 }),
  once: noop,
  off: noop,
};
