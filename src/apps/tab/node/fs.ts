// A disk without files.
export const existsSync = (): boolean => false;
export const statSync = (): undefined => undefined;
