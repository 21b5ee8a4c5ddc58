// Node globals that the library uses. The build imports them where needed, so the page's globals are untouched.
export { Buffer } from 'buffer';

type Soon = (call: () => void) => void;

/** Emulates `setImmediate` with a MessageChannel: a message arrives after pending events, but sooner than a timer. */
function byMessages(): Soon {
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
export const setImmediate: Soon =
  'setImmediate' in globalThis ? globalThis.setImmediate : byMessages();

const nothing = () => undefined;

export const process = {
  platform: 'browser',
  pid: 1,
  emitWarning: (warning: string | Error) => console.warn(warning),
  resourceUsage: () => ({ maxRSS: 0 }),
  once: nothing,
  off: nothing,
};
