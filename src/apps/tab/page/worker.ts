// The worker of the page: takes one task, and ends with its outcome.
import { getMessage } from '../../../base/errors.ts';
import { isInvalidText } from '../../../base/text-decoder.ts';
import type { WorkerMessage, Task } from './messages.ts';
import { trainOnTable } from './train.ts';
import { formatForPage } from './wording.ts';

const post = (message: WorkerMessage) => globalThis.postMessage(message);

globalThis.addEventListener('message', ({ data }: MessageEvent<Task>) => {
  trainOnTable(data, post).then(
    (outcome) => post({ kind: 'done', outcome }),
    (error: Error) =>
      post({
        kind: 'failed',
        message: formatForPage(getMessage(error)),
        isInvalidText: isInvalidText(error),
      }),
  );
});
