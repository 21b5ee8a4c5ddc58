// The module that the build writes beside the code (build/bundles/embedded.mjs).

/** Files by their paths relative to the code: compressed with Brotli, in base64. */
export const files: Readonly<Record<string, string>>;
