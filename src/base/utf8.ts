// Decodes UTF-8 for code that runs anywhere, also without `TextDecoder`, which Jest's jsdom environment lacks.
import { attempt } from './attempt.ts';

const decoder = typeof TextDecoder === 'undefined' ? undefined : /* @__PURE__ */ new TextDecoder();

/** Invalid bytes give U+FFFD; without `TextDecoder`, one for the whole text. */
export function decodeUtf8(bytes: Uint8Array): string {
  if (decoder !== undefined) return decoder.decode(bytes);
  const escaped = Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`);
  return attempt(() => decodeURIComponent(escaped.join(''))) ?? '\ufffd';
}
