// Embeds a module's bytes in the module itself: threads receive only the compiled module, which hides its code.
import { encodeName, encodeUnsigned } from './bytes.ts';

const section = 'perpetuum.code';

/** Appends a custom section that holds the module's own bytes. */
export function embedCode(bytes: Uint8Array): Uint8Array {
  const name = encodeName(section);
  const head = [0, ...encodeUnsigned(name.length + bytes.length), ...name];
  return Buffer.concat([bytes, Uint8Array.from(head), bytes]);
}

/** The bytes that `embedCode` has embedded, if any. */
export function readEmbeddedCode(module: WebAssembly.Module): Uint8Array | undefined {
  const [code] = WebAssembly.Module.customSections(module, section);
  return code && new Uint8Array(code);
}
