// V8's revectorizer merges pairs of 128-bit operations into AVX2 instructions, which the wide tiles of the matrix
// products need. Its flag is experimental, and applies to every WebAssembly module of a process.

export const revectorizerFlag = '--experimental-wasm-revectorize';

/** Major versions of Node.js on which the flag leaves all kernels' results bit-identical: test/kernels/revectorized.test.ts. */
export const testedNodeVersions: readonly number[] = [26];

export const wideTilesVariable = 'PERPETUUM_WIDE_TILES';

/** `on`: every process that we start gets the flag, for custom kernels. `off`: no wide tiles, even in a process that has it. */
export const readWideTilesSetting = (): string | undefined =>
  process.env[wideTilesVariable] || undefined;

/** For this process, and those that it starts. */
export const writeWideTilesSetting = (setting: string): void =>
  void (process.env[wideTilesVariable] = setting);

const hasRevectorizer = () =>
  process.arch === 'x64' &&
  Boolean(Reflect.get(process.config.variables, 'v8_enable_wasm_simd256_revec'));

/** True if this process was started with the flag, and V8 acts on it. Browsers have no `execArgv`. */
export const isRevectorizing = (): boolean =>
  process.execArgv?.includes(revectorizerFlag) && hasRevectorizer();

/** True if this Node.js is one whose processes may get the flag. */
export const canRevectorize = (): boolean =>
  hasRevectorizer() && testedNodeVersions.includes(Number.parseInt(process.versions.node));

/** Flags belong to the whole process, so only its main thread changes them. */
export const canRevectorizeModule = (): boolean =>
  canRevectorize() && process.getBuiltinModule('node:worker_threads').isMainThread;

/**
 * The flags that make V8 optimize a module's first 32 functions at once, and widen them; and their opposites. Other threads
 * see them too, so `--no-liftoff` is not among them: V8 aborts if one first calls a function while it is set.
 */
const compilerFlags = [
  ['--wasm-tier-mask-for-testing=-1', '--wasm-tier-mask-for-testing=0'],
  ['--no-wasm-lazy-compilation', '--wasm-lazy-compilation'],
  [revectorizerFlag, '--no-experimental-wasm-revectorize'],
] as const;

/** Compiles one module with the revectorizer, if that is possible, and leaves V8's flags as they were. */
export function compileRevectorized(bytes: Uint8Array): WebAssembly.Module {
  if (!canRevectorizeModule()) return new WebAssembly.Module(bytes);
  const { cachedDataVersionTag, setFlagsFromString } = process.getBuiltinModule('node:v8');
  // V8 does not tell a flag's value, but the tag has a hash of all flags.
  const changed = compilerFlags.filter(([flag]) => {
    const tag = cachedDataVersionTag();
    setFlagsFromString(flag);
    return cachedDataVersionTag() !== tag;
  });
  try {
    return new WebAssembly.Module(bytes);
  } finally {
    for (const [, opposite] of changed) setFlagsFromString(opposite);
  }
}

/** Node's options for a process that we start. `widensAll`: it widens all modules, such as custom kernels. */
export const listRevectorizerFlags = (
  widensAll = readWideTilesSetting() === 'on',
): readonly string[] =>
  widensAll && readWideTilesSetting() !== 'off' && canRevectorize() ? [revectorizerFlag] : [];
