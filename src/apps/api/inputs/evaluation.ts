// An evaluation reads an unreadable cell as training does: as a missing value (data/table/strays.ts). It must do so in all
// the predictions and transformations that it is made of, also in those that a user's scorer or pipeline step asks for.
import { AsyncLocalStorage } from 'node:async_hooks';

const evaluations = new AsyncLocalStorage<true>();

export const runEvaluation = <T>(body: () => T): T => evaluations.run(true, body);

export const isInEvaluation = (): boolean => evaluations.getStore() === true;
