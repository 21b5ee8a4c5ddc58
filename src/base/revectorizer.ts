// V8's revectorizer merges pairs of 128-bit operations into AVX2 instructions, which the wide tiles of the matrix
// products need. Its flag is experimental, and applies to every WebAssembly module of a process.

export const revectorizerFlag = '--experimental-wasm-revectorize';

/** Major versions of Node.js on which the flag leaves all kernels' results bit-identical: test/kernels/revectorized.test.ts. */
export const testedNodeVersions: readonly number[] = [24, 26];

export const wideTilesVariable = 'PERPETUUM_WIDE_TILES';

/** `on`: every process that we start gets the flag. `off`: no wide tiles, even in a process that has it. */
export const readWideTilesSetting = (): string | undefined =>
  process.env[wideTilesVariable] || undefined;

const getNodeVersion = () => Number.parseInt(process.versions.node);

/** Earlier versions accept the flag, but gain nothing from it. */
const hasRevectorizer = () =>
  process.arch === 'x64' &&
  getNodeVersion() >= testedNodeVersions[0]! &&
  Boolean(Reflect.get(process.config.variables, 'v8_enable_wasm_simd256_revec'));

/** True if this process was started with the flag, and V8 acts on it. Browsers have no `execArgv`. */
export const isRevectorizing = (): boolean =>
  process.execArgv?.includes(revectorizerFlag) && hasRevectorizer();

/** True if this Node.js is one whose processes may get the flag. */
export const canRevectorize = (): boolean =>
  testedNodeVersions.includes(getNodeVersion()) && hasRevectorizer();

/** Applies the user's setting. `gains`: the work is known to gain from wide tiles. */
export function wantsWideTiles(gains: boolean): boolean {
  const setting = readWideTilesSetting();
  return setting === undefined ? gains : setting === 'on';
}

/** Node's options for a process that we start. */
export const listRevectorizerFlags = (gains: boolean): readonly string[] =>
  wantsWideTiles(gains) && canRevectorize() ? [revectorizerFlag] : [];
