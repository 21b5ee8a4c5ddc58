import { setImmediate as soon } from './globals.ts';

export const setImmediate = (): Promise<void> => new Promise((resolve) => soon(resolve));
export const scheduler = { yield: setImmediate };
