// Globals of Node that the library's bundles take from here (esbuild's `inject`). Jest's jsdom environment hides some of
// them, and its Blob and timers are not Node's.
import { runInThisContext } from 'node:vm';

export { Blob } from 'node:buffer';
export {
  clearImmediate,
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} from 'node:timers';

const findGlobal = (name) => globalThis[name] ?? runInThisContext(`globalThis.${name}`);

export const BroadcastChannel = /* @__PURE__ */ findGlobal('BroadcastChannel');
export const MessageChannel = /* @__PURE__ */ findGlobal('MessageChannel');
export const structuredClone = /* @__PURE__ */ findGlobal('structuredClone');
export const TextDecoder = /* @__PURE__ */ findGlobal('TextDecoder');
export const TextEncoder = /* @__PURE__ */ findGlobal('TextEncoder');
