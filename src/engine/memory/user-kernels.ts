// A program's own kernels over the shared memory. Using a name that the module does not export is an error that
// says so, instead of "undefined is not a function".
import { SystemError } from '../../base/errors.ts';

type UserKernels = Readonly<Record<string, (...args: number[]) => number>>;

/** A proxy that refuses unknown kernel names. It is the prototype of the exports, so only missing names reach it. */
function createUnknownKernelTrap(exported: readonly string[] | undefined): object {
  return new Proxy(
    {},
    {
      get(_, name) {
        // Properties that are read when an object is printed or awaited.
        if (typeof name === 'symbol' || ['then', 'toJSON', 'constructor'].includes(name)) {
          return undefined;
        }
        const exportList = exported === undefined ? undefined : exported.join(', ') || 'nothing';
        const text =
          exportList === undefined
            ? `no kernel "${name}": the program has no kernel module\nwrite export const kernels = './FILE.wasm'`
            : `no kernel "${name}"; the program's kernel module exports ${exportList}`;
        throw new SystemError('ERR_PROGRAM', text);
      },
    },
  );
}

/** The exports of `module`, for one thread; without a module every name is refused. `meter` counts and times calls. */
export function instantiateUserKernels(
  module: WebAssembly.Module | undefined,
  memory: WebAssembly.Memory,
  meter: <K extends object>(kernels: K) => K = (kernels) => kernels,
): UserKernels {
  const kernels = module && meter(new WebAssembly.Instance(module, { env: { memory } }).exports);
  const names = kernels && Object.keys(kernels);
  return Object.assign(
    Object.create(createUnknownKernelTrap(names)) as object,
    kernels,
  ) as UserKernels;
}
