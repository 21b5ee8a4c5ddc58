// SHA-256 for browsers and edge runtimes, whose own digest is asynchronous.
import { sha256 } from '@noble/hashes/sha2.js';

export const createSha256 = () => sha256.create();

export const hashToHex = (bytes: Uint8Array): string =>
  Array.from(sha256(bytes), (byte) => byte.toString(16).padStart(2, '0')).join('');
