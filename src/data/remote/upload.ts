// Writes an output file to a bucket. It is collected on disk and sent in one request, so it appears whole or not at all.
import { SystemError } from '../../base/errors.ts';
import type { AtomicFile } from '../../base/files/atomic-file.ts';
import { formatBytes } from '../../base/format.ts';
import { limits } from '../../base/limits.ts';
import { createScratchFiles, writeScratchBytes } from '../convert/scratch.ts';
import { requireBucket, sendFile } from './folder.ts';

/** @throws ERR_CONFIG, ERR_LIMIT */
export async function openUpload(address: string): Promise<AtomicFile> {
  requireBucket(address);
  const scratch = createScratchFiles();
  const place = await scratch.create();
  const slash = address.lastIndexOf('/');
  let bytes = 0;
  return {
    async write(chunk) {
      const at = bytes;
      bytes += Buffer.byteLength(chunk);
      if (bytes > limits.uploadBytesMax) {
        const rule = `${address} would exceed ${formatBytes(limits.uploadBytesMax)}, the limit of an upload`;
        throw new SystemError(
          'ERR_LIMIT',
          `${rule}\nwrite to a folder from more hosts or input files, or to a local disk`,
        );
      }
      await writeScratchBytes(place, typeof chunk === 'string' ? Buffer.from(chunk) : chunk, at);
    },
    finish: () => sendFile(address.slice(0, slash), address.slice(slash + 1), place),
    discard: () => scratch.close(),
  };
}
