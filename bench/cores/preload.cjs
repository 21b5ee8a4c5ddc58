// Runs first in each thread of a measured command. It reports PERPETUUM_BENCH_CORES cores to the main thread, and writes the time
// of each `process.emit('span')` to PERPETUUM_BENCH_MARKS, and the ids of V8's background threads beside it. Workers still see the
// one real core, so they never spin.
const fs = require('node:fs');
const os = require('node:os');
const threads = require('node:worker_threads');

const { PERPETUUM_BENCH_CORES: cores, PERPETUUM_BENCH_MARKS: marks } = process.env;

function reportCores() {
  threads.Worker = class extends threads.Worker {
    constructor(entry, options = {}) {
      const execArgv = options.execArgv && [...options.execArgv, '--require', __filename];
      super(entry, execArgv ? { ...options, execArgv } : options);
    }
  };
  const { existsSync } = fs;
  os.availableParallelism = () => Number(cores);
  fs.existsSync = (path) => !String(path).endsWith('/cpu_capacity') && existsSync(path);
  require('node:module').syncBuiltinESMExports();
}

if (threads.isMainThread)
  process.on('span', () => fs.appendFileSync(marks, `${process.hrtime.bigint() / 1000n}\n`));
if (cores !== undefined) {
  // On a shared core time passes more slowly, so a thread must not poll as often.
  const { wait } = Atomics;
  Atomics.wait = (cells, index, seen, ms) => wait(cells, index, seen, ms * 100);
  if (threads.isMainThread) {
    reportCores();
    const others = fs.readdirSync('/proc/self/task').filter((id) => id !== `${process.pid}`);
    fs.appendFileSync(`${marks}.background`, `${others.join(' ')}\n`);
  }
}
