// Properties over random inputs. The inputs of one seed are checked in every tier; fuzz.ts adds new seeds.
import * as fc from 'fast-check';
import { fuzzAsync } from './fuzz.ts';

const fixedSeed = 11;

/** `seconds`: the budget for new seeds. */
export async function assertProperty<T>(
  property: fc.Property<T>,
  { seconds = 0.5, ...options }: fc.Parameters<T> & { readonly seconds?: number } = {},
): Promise<void> {
  await fuzzAsync({ seeds: 1, first: options.seed ?? fixedSeed, seconds }, (seed) =>
    fc.assert(property, { ...options, seed }),
  );
}

/** For properties that use threads or files, and so need a larger budget. */
export const assertSlowProperty = <T>(property: fc.Property<T>, options: fc.Parameters<T> = {}) =>
  assertProperty(property, { ...options, seconds: 2 });

export { fc };
