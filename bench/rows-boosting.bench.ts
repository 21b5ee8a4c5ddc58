// Boosting on 500 million rows. It needs 24 GiB of memory, and 20 GB of disk. Options: large/many-rows.ts.
// The rate and the trees let the fit converge. Long before that, its loss is all bias, which more rows do not reduce.
import { measureManyRows } from './large/many-rows.ts';

const command = 'boosting --n-estimators 24 --learning-rate 0.3';
await measureManyRows({ command, rows: 500_000_000, hosts: 6 });
