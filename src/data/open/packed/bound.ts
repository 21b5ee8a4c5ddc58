// Limits the size of an unpacked file. A file of some megabytes may unpack to gigabytes of one byte: that is
// detected before the disk is full: from the size that an archive declares, or else while it is unpacked.
import { SystemError } from '../../../base/errors.ts';
import { bytesText } from '../../../base/format.ts';
import { limits } from '../../../base/limits.ts';

/** @throws ERR_DATA when `bytes` is more than a file of `packed` bytes may become */
export function assertBounded(path: string, packed: number, bytes: number): void {
  const { unpackedBytes, unpackedRatio } = limits;
  if (bytes <= Math.max(unpackedBytes, packed * unpackedRatio)) return;
  const found = `its ${bytesText(packed)} become ${bytesText(bytes)} or more when unpacked`;
  const rule = `the limit is ${bytesText(unpackedBytes)}, or ${unpackedRatio} times the size`;
  const next = 'if you trust the file, unpack it first and name what is in it';
  throw new SystemError('ERR_DATA', `${path}: ${found}; ${rule}; ${next}`);
}
