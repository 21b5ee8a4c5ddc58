// Preloaded into every thread of a host that has only a fraction of a core. Such a host lives longer, so its timers would
// fire more often for the same work. This slows its clocks and timers by a factor.
const hooks = require('node:perf_hooks');
const threads = require('node:worker_threads');

// Workers may have no environment.
const factor =
  threads.getEnvironmentData('slowdown') ?? Number(process.env.PERPETUUM_BENCH_SLOWDOWN);
threads.setEnvironmentData('slowdown', factor);

const now = performance.now.bind(performance);
performance.now = () => now() / factor;
const { wait } = Atomics;
Atomics.wait = (cells, index, value, ms = Infinity) => wait(cells, index, value, ms * factor);
const { monitorEventLoopDelay } = hooks;
hooks.monitorEventLoopDelay = ({ resolution }) =>
  monitorEventLoopDelay({ resolution: Math.round(resolution * factor) });
for (const [name, start] of Object.entries({ setTimeout, setInterval }))
  globalThis[name] = (call, ms = 0, ...rest) => start(call, ms * factor, ...rest);

threads.Worker = new Proxy(threads.Worker, {
  construct(Worker, [entry, options = {}]) {
    const preload = options.execArgv && {
      execArgv: [...options.execArgv, '--require', __filename],
    };
    return new Worker(entry, { ...options, ...preload });
  },
});
require('node:module').syncBuiltinESMExports();
