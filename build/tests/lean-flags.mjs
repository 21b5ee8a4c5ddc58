// V8's options for test processes: with fewer garbage collections, and no helper threads for them, a test takes about 5%
// less processor time.
export const leanFlags = [
  '--single-threaded-gc',
  '--min-semi-space-size=16',
  '--initial-old-space-size=256',
  '--no-flush-bytecode',
];

const measuring =
  /memoryUsage|getHeap|resourceUsage|\b(rss|gc)\b|WeakRef|FinalizationRegistry|setFlagsFromString|[cC]puUsage|schedstat|monitorEventLoop|PerformanceObserver/;

/** Such a test needs the garbage collector that users have. `text`: that of the test and its helpers. */
export const measuresResources = (name, text) =>
  /memory|profiler/.test(name) || measuring.test(text);
