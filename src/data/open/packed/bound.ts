// Guards against decompression bombs: a few megabytes can unpack to gigabytes. The size is checked before the disk
// fills up, from what the archive declares or else during unpacking.
import { SystemError } from '../../../base/errors.ts';
import { bytesText } from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';

/** @throws ERR_DATA if the unpacked size `bytes` exceeds the limit for a file of `packed` bytes */
export function assertBounded(path: string, packed: number, bytes: number): void {
  const { unpackedBytes, unpackedRatio } = limits;
  if (bytes <= Math.max(unpackedBytes, packed * unpackedRatio)) return;
  const found = `its ${bytesText(packed)} become ${bytesText(bytes)} or more when unpacked`;
  const rule = `the limit is ${bytesText(unpackedBytes)}, or ${unpackedRatio} times the size`;
  const next = 'if you trust the file, unpack it first and name what is in it';
  throw new SystemError('ERR_DATA', `${path}: ${found}; ${rule}; ${next}`);
}
