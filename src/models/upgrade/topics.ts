// The windows that lda had in earlier releases, and its choice of the number of topics.
import type { Corpus } from '../../engine/dataset/dataset.ts';
import { chooseWindow } from '../topics/lda/options.ts';
import type { Upgrader } from './upgrade.ts';

type Options = { readonly window?: number; readonly nComponents: number | 'auto' };

/** Any --window of 64 MiB or more grew like the default; at first only to 64 tokens of 16 bytes for each word. */
export const upgradeLda: Upgrader<Corpus, Options> = (_, { data, options }, old) => {
  if (!old.predates('storedSettings')) return {};
  const { window = 64, nComponents } = options;
  const minWindow = old.predates('longWindows') ? data.words / 1024 : chooseWindow(data.words);
  return {
    window,
    ...(window >= 64 && { minWindow }),
    ...(nComponents === 'auto' && { coherenceTolerance: 0.01 }),
  };
};
