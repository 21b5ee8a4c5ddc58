// Boosting on 500 million rows. It needs 24 GiB of memory, or less with --memory, and 20 GB of disk. Options: large/many-rows.ts.
import { measureManyRows } from './large/many-rows.ts';

await measureManyRows({ command: 'boosting --n-estimators 12', rows: 500_000_000, hosts: 6 });
