// The module that the build writes beside the code (build/embedded.mjs).

export function has(path: string): boolean;

/** Reads an embedded file by its path relative to the code; undefined if it is not embedded. */
export function read(path: string): Buffer | undefined;
