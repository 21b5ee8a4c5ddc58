// Handles promise callbacks that a program has left pending. They run only after the run, when the thread is free.
// Tables reject changes from them, since nothing would read those changes.
import { SystemError } from '../../base/errors.ts';
import { nextTurn } from '../../base/next-turn.ts';

/** Runs the callbacks that are due. @throws the first SystemError that a callback has caused */
export async function drainCallbacks(): Promise<void> {
  let firstError: SystemError | undefined;
  const onRejection = (reason: unknown) => {
    if (reason instanceof SystemError) {
      firstError ??= reason;
      return;
    }
    // Any other error ends the thread, like any unhandled rejection, but only after the thread has sent its result.
    setImmediate(() => {
      throw reason;
    });
  };
  process.on('unhandledRejection', onRejection);
  await nextTurn();
  process.off('unhandledRejection', onRejection);
  if (firstError !== undefined) throw firstError;
}
