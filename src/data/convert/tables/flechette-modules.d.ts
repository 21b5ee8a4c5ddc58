// Flechette's entry point decodes whole files only. These modules of it decode single messages.
declare module '@uwdata/flechette/src/decode/message.js' {
  export function decodeMessage(bytes: Uint8Array, at: number): { content: unknown } | null;
}
