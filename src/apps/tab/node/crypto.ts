import type { Hash } from 'node:crypto';
import { createSha256 } from '../sha256.ts';

type Hashing = {
  update(bytes: Parameters<Hash['update']>[0]): Hashing;
  digest(as: 'hex' | 'base64'): string;
};

/** All hashes are SHA-256. */
export function createHash(_: 'sha256'): Hashing {
  const { add, end } = createSha256();
  const hashing: Hashing = {
    update(bytes) {
      add(typeof bytes === 'string' ? Buffer.from(bytes) : (bytes as Uint8Array));
      return hashing;
    },
    digest: (as) => (as === 'hex' ? end() : Buffer.from(end(), 'hex').toString('base64')),
  };
  return hashing;
}
