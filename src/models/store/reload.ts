// Loads a model that a save may replace at any moment. A load reads the card and then the weights that it names. If it
// fails and the card has changed meanwhile, it starts over with the new card.
import { limits } from '../../base/limits.ts';

type Reload<T> = {
  /** Returns a text that changes when the card is replaced. */
  readVersion(): Promise<string>;
  /** `attempt` counts from 0. */
  load(attempt: number): Promise<T>;
  /** True for errors that a concurrent save cannot cause. */
  isFinal(thrown: unknown): boolean;
  /** Failures in a row that are retried although the version is the same, because it may miss a replacement. */
  readonly blindRetries: number;
};

export async function loadLatest<T>({
  readVersion,
  load,
  isFinal,
  blindRetries,
}: Reload<T>): Promise<T> {
  let version = await readVersion();
  for (let attempt = 0, unchanged = 0; ; attempt++) {
    try {
      return await load(attempt);
    } catch (thrown) {
      if (isFinal(thrown) || attempt === limits.reloadsMax) throw thrown;
      const before = version;
      version = await readVersion();
      unchanged = version === before ? unchanged + 1 : 0;
      if (unchanged > blindRetries) throw thrown;
    }
  }
}
