// Types of compile-kernel.mjs.

/** Throws when a module, as text, could not be shared by several instances over one memory. */
export function checkModule(wat: string, name: string): void;

/** Compiler flags of each build of our kernels, and of users' ones. */
export const variants: Readonly<Record<'release' | 'relaxed' | 'debug', readonly string[]>>;
export const userVariants: Readonly<Record<'release' | 'debug', readonly string[]>>;

export type Compilation = {
  readonly source: string;
  readonly output: string;
  readonly flags: readonly string[];
  readonly cwd: string;
};

/**
 * Compiles an AssemblyScript file to `output` and its text beside it, with the compiler `asc`; rejects a module
 * that fails the check.
 */
export function compileWith(asc: string, compilation: Compilation): Promise<void>;
