// Replaces src/base/package-files.ts in a browser. The kernels are embedded in the bundle, so it needs no server and no
// bundler configuration.
import { SystemError } from '../../base/errors.ts';
import type * as original from '../../base/package-files.ts';
import { text } from '../../../build/wasm/kernels.release.wasm?packed';
import { createNodeOnlyStub } from './stubs/create.ts';

let kernels: Buffer | undefined;

/** Unpacks the kernels. Returns undefined if they are already unpacked. */
export const findPackageFiles: typeof original.findPackageFiles = () => {
  if (kernels !== undefined) return undefined;
  const packed = new Blob([Buffer.from(text, 'base64')]);
  const unpacked = packed.stream().pipeThrough(new DecompressionStream('deflate-raw'));
  return new Response(unpacked).arrayBuffer().then((bytes) => {
    kernels = Buffer.from(bytes);
  });
};

export const hasPackageFile: typeof original.hasPackageFile = () => false;

export const readPackageFile: typeof original.readPackageFile = (path) => {
  if (kernels !== undefined && path.endsWith('.release.wasm')) return kernels;
  throw new SystemError('ERR_CONFIG', `${path} is not in the library for browsers`);
};

export const threadEntry: typeof original.threadEntry = createNodeOnlyStub('threadEntry');
