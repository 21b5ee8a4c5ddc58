// Guards against decompression bombs: a few megabytes can unpack to gigabytes. The size is checked before the disk
// fills up, from what the archive declares or else during unpacking.
import { SystemError } from '../../../base/errors.ts';
import { formatBytes } from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';

/** @throws ERR_DATA if the unpacked size `bytes` exceeds the limit for a file of `packed` bytes */
export function assertUnpackedSize(path: string, packed: number, bytes: number): void {
  const { unpackedBytes, unpackedRatio } = limits;
  if (bytes <= Math.max(unpackedBytes, packed * unpackedRatio)) return;
  const actual = `its ${formatBytes(packed)} expand to ${formatBytes(bytes)} or more`;
  const rule = `the limit is ${formatBytes(unpackedBytes)}, or ${unpackedRatio} times the size`;
  const remedy = 'if you trust the file, decompress it first and pass its contents';
  throw new SystemError('ERR_DATA', `${path}: ${actual}; ${rule}; ${remedy}`);
}
