// Stubs for Node functions that browsers lack. build/tab.mjs uses one for each function that has no replacement.
import { SystemError } from '../../base/errors.ts';

/** @returns a function that throws ERR_CONFIG */
export function createNodeOnlyStub(name: string): () => never {
  return () => {
    const rule = `perpetuum/tab has no files and no threads (${name} is only in Node)`;
    throw new SystemError('ERR_CONFIG', `${rule}; use filesOf to get a model's files`);
  };
}
