// A share of all asynchronous calls, on large input.
import { test } from 'uvu';
import { testLargeCalls } from '../../helpers/async-checks.ts';

testLargeCalls(5);

test.run();
