// The module that the build writes beside the code (build/bundles/embedded.mjs).

/** Archives (package-archive.ts) in base64. Their files are named by paths relative to the code. */
export const archives: readonly string[];
