// Stubs for functions that need Node. They keep that code out of the browser bundles: see `imports` in package.json.
import { SystemError } from '../../../base/errors.ts';

/** @returns a function that throws ERR_CONFIG */
export function createNodeOnlyStub(name: string): () => never {
  return () => {
    const rule = `perpetuum/tab has no files and no threads (${name} is only in Node)`;
    throw new SystemError('ERR_CONFIG', `${rule}; use filesOf to get a model's files`);
  };
}

/** Constants cannot be stubbed: nothing would fail when they are read. */
type Functions<Module> = {
  [
    Name in keyof Module as Module[Name] extends (...args: never) => unknown ? Name : never
  ]: Module[Name];
};

/** The functions of a module, each replaced by a stub. */
export function stubModule<Module>(): Functions<Module> {
  return new Proxy({} as Functions<Module>, { get: (_, name) => createNodeOnlyStub(String(name)) });
}
