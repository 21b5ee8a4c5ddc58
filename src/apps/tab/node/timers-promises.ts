import { setImmediate as soon } from './globals.ts';

export const scheduler = { yield: (): Promise<void> => new Promise((resolve) => soon(resolve)) };
