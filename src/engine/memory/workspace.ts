// The kernels of synchronous calls (assembly/distances), with a private memory on the caller's thread. A call copies its
// input there, and keeps nothing in it.
import bytesOfModule from '../../../build/wasm/distances.release.wasm';
import { advice } from '../../base/platform-advice.ts';
import { SystemError } from '../../base/errors.ts';
import type { Kernels } from './signatures.ts';

export type WorkspaceKernels = Pick<
  Kernels,
  `f64_${'axpy' | 'dot' | 'scale' | 'sum'}` | `hnsw_${'begin' | 'walk' | 'scan' | 'finish'}`
> &
  Readonly<Record<'measurePairs' | 'measurePoints' | 'multiplyBand', (...args: number[]) => void>>;

type Workspace = { readonly buffer: ArrayBufferLike; readonly kernels: WorkspaceKernels };

const PAGE_BYTES = 2 ** 16;

let compiled: WebAssembly.Module | undefined;
/** A memory cannot shrink, so it is left to the garbage collector between calls. */
let last: WeakRef<Workspace> | undefined;

/**
 * Returns the kernels over a new memory of at least `bytes` zeros. Growing it would detach its buffer, which slows down
 * all typed arrays of the process.
 * @throws ERR_LIMIT if the system does not grant them
 */
export function createPrivateMemory(bytes: number): Workspace {
  try {
    const pages = Math.max(1, Math.ceil(bytes / PAGE_BYTES));
    compiled ??= new WebAssembly.Module(bytesOfModule);
    const memory = new WebAssembly.Memory({ initial: pages, maximum: 2 ** 16 });
    const { exports } = new WebAssembly.Instance(compiled, { env: { memory } });
    return { buffer: memory.buffer, kernels: exports as WorkspaceKernels };
  } catch (cause) {
    const problem = `${Math.ceil(bytes / 2 ** 20)} MiB of WebAssembly memory cannot be reserved`;
    const remedy = bytes > 2 ** 32 ? 'the limit is 4 GiB: use fewer rows' : advice.addressSpace;
    throw new SystemError('ERR_LIMIT', `${problem}\n${remedy}`, { cause });
  }
}

/**
 * Returns the kernels, and at least `bytes` bytes from address 0. They may hold old data, and are valid until the next call.
 * @throws ERR_LIMIT if the system does not grant them
 */
export function openWorkspace(bytes: number): Workspace {
  const kept = last?.deref();
  const keptBytes = kept?.buffer.byteLength ?? 0;
  if (kept && keptBytes >= bytes) return kept;
  const workspace = createPrivateMemory(Math.max(bytes, Math.min(2 * keptBytes, 2 ** 32)));
  last = new WeakRef(workspace);
  return workspace;
}
