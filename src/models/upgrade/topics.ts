// The windows that lda had in earlier releases, and its choice of the number of topics.
import type { Corpus } from '../../engine/dataset/dataset.ts';
import type { Upgrader } from './upgrade.ts';

type Options = { readonly window: number; readonly nComponents: number | 'auto' };

export const upgradeLda: Upgrader<Corpus, Options> = (_, { data, options }, old) => ({
  // 64 tokens of 16 bytes for each word.
  ...(old.predates('longWindows') && options.window >= 64 && { minWindow: data.words / 1024 }),
  ...(old.predates('storedSettings') &&
    options.nComponents === 'auto' && { coherenceTolerance: 0.01 }),
});
