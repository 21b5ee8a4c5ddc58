/** Fails as in Node for a path that does not exist, since there are no files. */
export const stat = (path: string): Promise<never> =>
  Promise.reject(Object.assign(new Error(`ENOENT: no such file: ${path}`), { code: 'ENOENT' }));
