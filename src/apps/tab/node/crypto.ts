import { createSha256 } from '../../../base/sha256.ts';

type Hashing = {
  update(bytes: string | Uint8Array): Hashing;
  digest(as: 'hex' | 'base64'): string;
};

/** All hashes are SHA-256. */
export function createHash(_: 'sha256'): Hashing {
  const hash = createSha256();
  const hashing: Hashing = {
    update(bytes) {
      hash.update(typeof bytes === 'string' ? Buffer.from(bytes) : bytes);
      return hashing;
    },
    digest: (as) => Buffer.from(hash.digest()).toString(as),
  };
  return hashing;
}
