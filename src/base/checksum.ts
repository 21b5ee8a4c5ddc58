// The checksum of stored JSON: a field `checksum` with the SHA-256 of the other fields. It covers the content, not its
// formatting, since line endings and white space may change when a file is copied.
import { createHash } from 'node:crypto';

/** `compact`: the other fields, as `JSON.stringify` writes them. */
export const computeChecksum = (compact: string): string =>
  createHash('sha256').update(compact).digest('hex');

/** Replaces the checksum that `content` may have been read with. */
export function addChecksum<Content extends object>(content: Content) {
  const compact = JSON.stringify({ ...content, checksum: undefined });
  return { ...content, checksum: computeChecksum(compact) };
}

/**
 * `sealed`: the content is unchanged. `unsealed`: it is of a release that wrote no checksum, and only `unsealedKeys`. Damage
 * to the word "checksum" leaves another key, so it does not pass for that.
 */
export function verifyChecksum(
  json: unknown,
  unsealedKeys: readonly string[] = [],
): 'sealed' | 'unsealed' | 'damaged' {
  if (typeof json !== 'object' || json === null) return 'damaged';
  if (!('checksum' in json))
    return Object.keys(json).every((key) => unsealedKeys.includes(key)) ? 'unsealed' : 'damaged';
  const { checksum, ...content } = json;
  return checksum === computeChecksum(JSON.stringify(content)) ? 'sealed' : 'damaged';
}
