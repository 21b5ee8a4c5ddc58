// The families of `--list` that draw their own data. Those of tables are the `modelLists` of models.ts.
import type { Family } from './family.ts';

export const families: Readonly<Record<string, Family>> = {};
