/** Browsers do not tell the size of their heap. This is Chromium's. */
export const getHeapStatistics = () => ({ heap_size_limit: 2 ** 32 });
