// Types of kernels.mjs for benchmarks.

/** Compiles an AssemblyScript file to `output` and its text beside it, with the project's packages. */
export function compile(source: string, output: string, flags: readonly string[]): Promise<void>;
