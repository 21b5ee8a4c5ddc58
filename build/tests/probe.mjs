// Goes into the bundles of a recorded run (probes.mjs). TEST_PROBES names a file with one byte for each function, which
// all processes and threads of a test file share. A first call writes its byte at once, since a process may be killed.
/* global PROBE_COUNT */
const { closeSync, openSync, readFileSync, writeSync } = process.getBuiltinModule('node:fs');
const { getEnvironmentData, setEnvironmentData } = process.getBuiltinModule('node:worker_threads');
// Threads that run built-in code get no environment variables.
const path = process.env.TEST_PROBES ?? getEnvironmentData('TEST_PROBES');
setEnvironmentData('TEST_PROBES', path);

function readProbes() {
  try {
    return readFileSync(path);
  } catch {
    return Buffer.alloc(PROBE_COUNT, 1);
  }
}

export const __ran = readProbes();

/** Keeps no descriptor open, since tests count them. */
export function __mark(index) {
  __ran[index] = 1;
  let descriptor;
  try {
    descriptor = openSync(path, 'r+');
    writeSync(descriptor, __ran, index, 1, index);
  } catch {
    // Some tests run with a limit on open files or on file sizes.
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
