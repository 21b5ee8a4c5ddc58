// iconv-lite, which is built into a separate file (build/bundles/node.mjs). Node's `TextDecoder` lacks UTF-32, the DOS
// code pages and most of cp949, and some versions read windows-1252 as Latin-1. The package's entry for the web needs
// no Node streams.
import { getDecoder } from 'iconv-lite/web';
import type { StrictDecoder } from '../../../base/text-decoder.ts';

export const createDecoder = (encoding: string): StrictDecoder =>
  getDecoder(encoding, { fatal: true });
