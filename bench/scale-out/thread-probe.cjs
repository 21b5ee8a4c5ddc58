// Preloaded into every thread of a command whose critical path is measured (critical-path.ts). It fakes the number of
// cores, and logs the role of each thread and the start and end of each program.
const fs = require('node:fs');
const os = require('node:os');
const threads = require('node:worker_threads');

// Workers may have no environment.
const { cores, log } =
  threads.getEnvironmentData('probe') ?? JSON.parse(process.env.PERPETUUM_BENCH_PROBE);
threads.setEnvironmentData('probe', { cores, log });

// Workers see one core, so they never spin.
os.availableParallelism = () => (threads.isMainThread ? cores : 1);
const { existsSync } = fs;
fs.existsSync = (path) => !String(path).endsWith('/cpu_capacity') && existsSync(path);
// Threads that share a core advance more slowly, so their periodic wake-ups must be rarer.
const { wait } = Atomics;
Atomics.wait = (cells, index, value, ms) => wait(cells, index, value, ms * cores);

const append = (entry) => fs.appendFileSync(log, `${JSON.stringify(entry)}\n`);
const listThreads = () => fs.readdirSync('/proc/self/task');

function markPhase(inProgram) {
  const seconds = {};
  for (const id of listThreads()) {
    try {
      seconds[id] = parseInt(fs.readFileSync(`/proc/self/task/${id}/schedstat`, 'utf8')) / 1e9;
    } catch {
      // The thread has ended.
    }
  }
  append({ inProgram, seconds, at: Number(process.hrtime.bigint()) });
}

/** Ids of the supervisor's `run` calls that have no answer yet. */
const running = new Set();

function startWorker(Worker, [entry, options = {}]) {
  const before = listThreads();
  const preload = options.execArgv && { execArgv: [...options.execArgv, '--require', __filename] };
  const worker = new Worker(entry, { ...options, ...preload });
  const id = listThreads().find((thread) => !before.includes(thread));
  append({ id, role: 'worker' });
  const [post, emit] = [worker.postMessage.bind(worker), worker.emit.bind(worker)];
  worker.postMessage = (message, ...rest) => {
    if (/scheduler/.test(message?.name)) append({ id, role: 'scheduler' });
    if (message?.path?.[0] === 'run' && running.add(message.id).size === 1) markPhase(true);
    post(message, ...rest);
  };
  worker.emit = (event, message, ...rest) => {
    if (event === 'message' && running.delete(message?.id) && running.size === 0) markPhase(false);
    return emit(event, message, ...rest);
  };
  return worker;
}

if (threads.isMainThread) {
  for (const id of listThreads()) append({ id, role: Number(id) === process.pid ? 'main' : 'v8' });
  threads.Worker = new Proxy(threads.Worker, { construct: startWorker });
}
require('node:module').syncBuiltinESMExports();
