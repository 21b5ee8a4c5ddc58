// Replaces src/base/package-files.ts in a browser. The kernels are embedded in the bundle, so it needs no server and no
// bundler configuration.
import { SystemError } from '../../base/errors.ts';
import { text } from '../../../build/wasm/kernels.release.wasm?packed';

let kernels: Buffer | undefined;

/** Unpacks the kernels. Returns undefined if they are already unpacked. */
export function findPackageFiles(): Promise<void> | undefined {
  if (kernels !== undefined) return undefined;
  const packed = new Blob([Buffer.from(text, 'base64')]);
  const unpacked = packed.stream().pipeThrough(new DecompressionStream('deflate-raw'));
  return new Response(unpacked).arrayBuffer().then((bytes) => {
    kernels = Buffer.from(bytes);
  });
}

export const hasPackageFile = (): boolean => false;

export function readPackageFile(path: string): Buffer {
  if (kernels !== undefined && path.endsWith('.release.wasm')) return kernels;
  throw new SystemError('ERR_CONFIG', `${path} is not in the library for browsers`);
}

export const threadEntry = (path: string) => readPackageFile(path);
