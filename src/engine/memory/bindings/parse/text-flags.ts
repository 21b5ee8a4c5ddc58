// The build writes this file from assembly/parse/text-flags.ts.
export const NOT_UTF8 = 1;
export const MAYBE_NOT_NFC = 2;
export const BARE_CR = 4;
