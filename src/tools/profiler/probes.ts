// Instantiates the kernels that measure the machine's limits (assembly/profile/limits.ts). Each probe returns its
// amount of work: bytes, operations or loads.
import { hasPackageFile, readPackageFile } from '../../base/package-files.ts';
import { isRevectorizing } from '../../base/revectorizer.ts';
import { usesWideTiles } from '../../engine/memory/wide-tiles.ts';

type Exports = Readonly<Record<string, (...numbers: number[]) => number>>;

export const lineBytes = 64;
/** Work per probe call, chosen so that a call takes a few milliseconds. */
const multiplyAdds = 100_000;
const operationsPerRound = 96;
/** Where the wide probe stores its results: below the constants of the kernels, above the word of wide tiles. */
const wideResultsAt = 576;
const randomLoads = 100_000;
const additions = 8_000;

export type Probes = {
  /** Reads `bytes`, a multiple of 128. */
  readonly read: (bytes: number, at: number) => number;
  /** Copies the first half of `bytes` to the second. */
  readonly copy: (bytes: number, at: number) => number;
  readonly multiplyAdd: () => number;
  /** A chain of dependent additions, which measures latency. */
  readonly addSerially: () => number;
  /** Undefined without relaxed SIMD. It has 256 bits in a process with wide tiles. */
  readonly fusedMultiplyAdd: (() => number) | undefined;
  /** Writes one part of a linked list that spans `of` bytes (a power of 2) at address `at`. */
  readonly link: (
    part: { readonly from: number; readonly bytes: number; readonly of: number },
    at: number,
  ) => void;
  /** Follows the linked list for `steps` links, starting at cache line `line`. Returns the line reached. */
  readonly chained: (steps: number, line: number, at: number) => number;
  /** Loads from random addresses within `bytes` bytes, a power of 2. */
  readonly random: (bytes: number, at: number) => number;
};

function instantiate(
  variant: 'release' | 'relaxed',
  memory: WebAssembly.Memory,
): Exports | undefined {
  const file = `../wasm/limits.${variant}.wasm`;
  // An installation from git has only the plain build.
  if (!hasPackageFile(file)) return undefined;
  const bytes = new Uint8Array(readPackageFile(file));
  if (!WebAssembly.validate(bytes)) return undefined;
  const module = new WebAssembly.Module(bytes);
  return new WebAssembly.Instance(module, { env: { memory } }).exports as Exports;
}

export function createProbes(memory: WebAssembly.Memory): Probes {
  const [plain, relaxed] = [instantiate('release', memory)!, instantiate('relaxed', memory)];
  const kernel = (name: string) => plain[`limit_${name}`]!;
  const multiplyAdd = (exports: Exports) => () => {
    exports['limit_multiply_add']!(multiplyAdds, 0.5, 1);
    return multiplyAdds * operationsPerRound;
  };
  const multiplyAddWide = () => {
    relaxed!['limit_multiply_add_wide']!(multiplyAdds, 0.5, 1, wideResultsAt);
    return 2 * multiplyAdds * operationsPerRound;
  };
  return {
    read: (bytes, at) => (kernel('read')(bytes, at), bytes),
    copy: (bytes, at) => (kernel('copy')(bytes / 2, at, at + bytes / 2), bytes),
    multiplyAdd: multiplyAdd(plain),
    fusedMultiplyAdd:
      relaxed && (isRevectorizing() && usesWideTiles() ? multiplyAddWide : multiplyAdd(relaxed)),
    addSerially() {
      kernel('add_in_turn')(additions, 1);
      return additions;
    },
    link({ from, bytes, of }, at) {
      const [first, last, lines] = [from, from + bytes, of].map((offset) => offset / lineBytes);
      kernel('link')(first!, last!, lines!, at);
    },
    chained: (steps, line, at) => kernel('chained')(steps, line, at),
    random(bytes, at) {
      kernel('random')(randomLoads, bytes / lineBytes, at);
      return randomLoads;
    },
  };
}
