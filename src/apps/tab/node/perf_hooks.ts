/** A stub that reports no delay, since nothing else runs on the training's thread. */
export const monitorEventLoopDelay = () => ({
  enable: () => undefined,
  disable: () => undefined,
  percentile: () => 0,
});
