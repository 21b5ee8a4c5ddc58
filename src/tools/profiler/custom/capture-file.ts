// The file of a profiled run's captured kernel calls. Only the version that wrote it reads it.
//
//   perpetuum capture VERSION SHA-256 \n     the checksum is that of the rest
//   the kernels, as MessagePack
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SystemError } from '../../../base/errors.ts';
import { createValueDecoder, createValueEncoder } from '../../../base/message-pack.ts';
import type { KernelCapture } from '../../../engine/runtime/meter/thread-profile.ts';

declare const PERPETUUM_VERSION: string;

export const captureFileName = 'kernel-calls.bin';

export type SavedCapture = Pick<KernelCapture, 'name' | 'types' | 'calls'> & {
  /** Names of the parameters, if the run found the kernel's source. */
  readonly parameterNames?: readonly string[] | undefined;
};

/** How to get a capture, or a new one. */
export const captureCommand = 'perpetuum profile --capture DIR -- train PROGRAM …';

const computeChecksum = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

export function encodeCaptures(kernels: readonly SavedCapture[]): Uint8Array {
  const body = createValueEncoder().encode(kernels);
  const header = `perpetuum capture ${PERPETUUM_VERSION} ${computeChecksum(body)}\n`;
  return Buffer.concat([Buffer.from(header), body]);
}

/**
 * Reads the captures in the folder of a profile.
 * @throws ERR_CONFIG if it has none, ERR_CHECKPOINT for another version, ERR_DATA if the file is damaged
 */
export function readCaptures(folder: string): readonly SavedCapture[] {
  const path = join(folder, captureFileName);
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    const problem = `--capture ${folder}: ${path} cannot be read (${(cause as NodeJS.ErrnoException).code})`;
    const next = `pass the output folder of ${captureCommand}, for a program that calls custom kernels`;
    throw new SystemError('ERR_CONFIG', `${problem}\n${next}`, { cause });
  }
  const pattern = /^perpetuum capture ([\w.+-]+) ([\da-f]{64})\n/;
  const [header = '', version, checksum] = pattern.exec(bytes.toString('latin1', 0, 256)) ?? [];
  const next = `capture the calls again: ${captureCommand}`;
  if (version !== undefined && version !== PERPETUUM_VERSION) {
    const problem = `${path} was captured by version ${version}, and this is ${PERPETUUM_VERSION}`;
    throw new SystemError('ERR_CHECKPOINT', `${problem}\n${next}`);
  }
  const body = bytes.subarray(header.length);
  if (checksum !== computeChecksum(body)) {
    const problem = version === undefined ? 'is not a capture' : 'is corrupt: checksum mismatch';
    throw new SystemError('ERR_DATA', `${path} ${problem}\n${next}`);
  }
  return createValueDecoder().decode(body) as SavedCapture[];
}
