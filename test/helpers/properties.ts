// Properties over random inputs. The inputs of one seed are checked in every tier; fuzz.ts adds new seeds.
import fc from 'fast-check';
import { fuzz, fuzzAsync } from './fuzz.ts';

const fixedSeed = 11;

export function assertProperty<T>(property: fc.IProperty<T>, options: fc.Parameters<T> = {}): void {
  fuzz({ seeds: 1, first: options.seed ?? fixedSeed, seconds: 0.5 }, (seed) => {
    fc.assert(property, { ...options, seed });
  });
}

/** Asynchronous properties use threads or files, so they get a larger budget. */
export async function assertAsyncProperty<T>(
  property: fc.IAsyncProperty<T>,
  options: fc.Parameters<T> = {},
): Promise<void> {
  await fuzzAsync({ seeds: 1, first: options.seed ?? fixedSeed, seconds: 2 }, (seed) =>
    fc.assert(property, { ...options, seed }),
  );
}

export { fc };
