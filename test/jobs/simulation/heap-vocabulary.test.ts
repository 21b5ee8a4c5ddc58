// The heap of a host's loader on more hosts, each of which adds categories.
import { test } from 'uvu';
import { withLimits } from '../../helpers/filled-model.ts';
import { assertBoundedHeap } from '../../helpers/loader-heap.ts';
import { longTest } from '../../helpers/long.ts';

/** The model holds a category as a string in a list. The loader also holds its count, as an entry of a map. */
const [categoryBytes, countBytes] = [36, 48];

longTest("loader's heap: a growing vocabulary adds its categories, and their counts", () => {
  const addedCategories = (40 * 256) / 8;
  const extraBytes = addedCategories * (categoryBytes + countBytes);
  return assertBoundedHeap('loader-strings', { extraBytes });
});

// Four hosts have 1,124 devices, and forty have 10,340.
longTest("loader's heap: a vocabulary beyond the limit of categories adds nothing", () =>
  withLimits({ categoriesMax: 1100 }, () => assertBoundedHeap('loader-strings', { rows: 2048 })),
);

test.run();
