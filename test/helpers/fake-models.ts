// For the tests of the command line: two models, with one option of every type.
import type { ModelInfo } from '../../src/apps/cli/arguments/request.ts';

export const fakeModels: readonly ModelInfo[] = [
  {
    name: 'mf',
    summary: 'matrix factorization',
    defaultMaxIter: 20,
    options: [
      {
        name: 'n-components',
        type: 'integer',
        default: 32,
        minimum: 1,
        maximum: 512,
        help: 'factors',
      },
      { name: 'bias', type: 'boolean', default: true, help: 'biases of users and items' },
    ],
  },
  {
    name: 'mlr',
    otherNames: ['softmax'],
    summary: 'multinomial logistic regression',
    defaultMaxIter: 10,
    options: [
      { name: 'lambda', type: 'number', default: 1e-4, minimum: 0, help: 'L2 penalty' },
      {
        name: 'learning-rate',
        type: 'number',
        default: undefined,
        minimum: 0,
        exclusive: true,
        help: 'first step size',
      },
      {
        name: 'solver',
        type: 'choice',
        choices: ['sgd', 'batch'],
        default: 'sgd',
        help: 'how to minimize',
      },
      { name: 'fit-intercept', type: 'boolean', default: true, help: 'a bias for every class' },
    ],
  },
];

/** A request as it is sent to a host and written to logs: fields without a value are left out. */
export const jsonRoundTrip = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
