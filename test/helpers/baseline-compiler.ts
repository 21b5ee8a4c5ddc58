// For tests that run the AssemblyScript compiler in their own process.
import { setFlagsFromString } from 'node:v8';

/** Keeps V8 from optimizing WebAssembly in this process: for Binaryen, that costs more than a few small compilations. */
export function useBaselineCompiler(): void {
  setFlagsFromString('--no-wasm-dynamic-tiering');
  setFlagsFromString('--no-wasm-tier-up');
}
