// Advice for systems that give a process too little address space. It is shown when shared memory cannot be
// reserved, and when a thread cannot start.

/** The advice differs: on Windows reserved memory counts as used, while elsewhere it takes only address space. */
export const addressSpaceRemedy =
  process.platform === 'win32'
    ? 'close other programs, or let Windows manage the size of its paging file'
    : 'raise the limit on address space: ulimit -v unlimited; where that is not allowed, ' +
      'NODE_OPTIONS=--disable-wasm-trap-handler needs half as much and runs slower';
