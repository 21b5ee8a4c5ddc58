// UTF-8 for code that runs anywhere, also without `TextDecoder` and `TextEncoder`, which Jest's jsdom environment lacks.
import { attempt } from './attempt.ts';

const decoder = typeof TextDecoder === 'undefined' ? undefined : /* @__PURE__ */ new TextDecoder();

/** `text` must be well-formed, as that of `JSON.stringify` is. */
export function encodeUtf8(text: string): Uint8Array {
  if (typeof TextEncoder !== 'undefined') return new TextEncoder().encode(text);
  const bytes = encodeURIComponent(text).match(/%..|./g) ?? [];
  return Uint8Array.from(bytes, (byte) =>
    byte.length === 1 ? byte.charCodeAt(0) : parseInt(byte.slice(1), 16),
  );
}

/** Invalid bytes give U+FFFD; without `TextDecoder`, one for the whole text. */
export function decodeUtf8(bytes: Uint8Array): string {
  if (decoder !== undefined) return decoder.decode(bytes);
  const escaped = Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`);
  return attempt(() => decodeURIComponent(escaped.join(''))) ?? '\ufffd';
}
