// What `#node-lazy/*` resolves to in browsers: the dynamic import is rejected with ERR_CONFIG.
import { createNodeOnlyStub } from './create.ts';

createNodeOnlyStub('this feature')();
