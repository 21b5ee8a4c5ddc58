// Logistic regression on a billion rows. It needs 12 GB of memory and 40 GB of disk. Options: large/many-rows.ts.
import { measureManyRows } from './large/many-rows.ts';

await measureManyRows({ command: 'logistic', rows: 1_000_000_000, hosts: 4 });
