// Tests that mostly wait, and so run several at a time.

/** Returns a function that makes a test's body. The body also begins the next tests, which report their own failures. */
export function createTestQueue(concurrency: number) {
  const starts: (() => Promise<void>)[] = [];
  const started: Promise<void>[] = [];
  return (begin: () => Promise<void>) => {
    const turn = starts.push(begin) - 1;
    return () => {
      for (const next of starts.slice(started.length, turn + concurrency)) {
        const running = next();
        running.catch(() => undefined);
        started.push(running);
      }
      return started[turn];
    };
  };
}
