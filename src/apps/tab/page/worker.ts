// The worker of the page: takes one task, and ends with its outcome.
import type { Answer, Task } from './messages.ts';
import { learnFrom } from './train.ts';

const tell = (answer: Answer) => globalThis.postMessage(answer);

globalThis.addEventListener('message', ({ data }: MessageEvent<Task>) => {
  learnFrom(data, tell).then(
    (outcome) => tell({ kind: 'done', outcome }),
    (error: Error) => tell({ kind: 'failed', message: error.message }),
  );
});
