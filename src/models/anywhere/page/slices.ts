// Long work on a page: it runs a few milliseconds at a time, and only as long as its result is wanted.
import type { Steps } from '../../../base/steps.ts';

const sliceMs = 30;

/** Runs `steps` until they end, or `element`, where they show their result, has left the page. */
export async function runWhileShown(element: HTMLElement, steps: Steps): Promise<void> {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve));
    if (!element.isConnected) return;
    for (const end = performance.now() + sliceMs; performance.now() < end;)
      if (steps.next().done === true) return;
  }
}
