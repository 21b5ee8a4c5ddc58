// The options of `train` that several hosts cannot carry out together. reference.mjs writes them into the manual, and
// test/jobs/options-on-hosts.test.ts checks that each entry is true and that every other option works.
//
//   alone      rank 0 trains alone, and gives the model of a single host
//   refused    the job fails with ERR_CONFIG

/** @type {readonly { options: string, models: readonly string[], outcome: 'alone' | 'refused', reason: string }[]} */
export const hostLimits = [
  {
    options: '--interval 80',
    models: ['lasso', 'elastic-net', 'svr'],
    outcome: 'alone',
    reason: 'the interval comes from the sorted errors of all held-out rows',
  },
  {
    options: '--cv 3 --loss huber',
    models: ['elastic-net'],
    outcome: 'alone',
    reason:
      'with any loss but the squared error, each fold and λ is a training on a copy of the rows',
  },
  {
    options: '--kernel rbf',
    models: ['svm'],
    outcome: 'alone',
    reason: 'landmarks and their tuning draw on all rows',
  },
  {
    options: '--validation FILE',
    models: ['dnn', 'cnn'],
    outcome: 'alone',
    reason:
      'local SGD validates only on a fraction of its own rows; `--validation-fraction` uses all hosts',
  },
  {
    options: '--eval-metric accuracy',
    models: ['dnn', 'cnn'],
    outcome: 'alone',
    reason: 'local SGD sums only the loss over the hosts',
  },
  {
    options: '--record DIR',
    models: ['fm'],
    outcome: 'refused',
    reason:
      'a replay cannot order the exchanges of replicated tables; `--consistency bsp` can be recorded',
  },
];
