// Support vector machines against liblinear: whole processes with loading, C = 1 (λ = 1/n), no intercept, each
// stopping at the loosest of its tolerances with which the judge finds an objective within 1e-4 of the best.
//
//   two classes   hinge: liblinear -s 3       squared: -s 1 (dual), -s 2 (primal)
//   ten classes   each against the rest: the same
//   58 classes    one margin for all: -s 4
//   numbers       |error| − 0.1: -s 13        squared: -s 11 (primal), -s 12 (dual)
//
// Data: data.ts. Selection of rows: PERPETUUM_BENCH_ROWS (result-cache.ts).
import { smoke } from '../bench.ts';
import { prepare, readProblem, type DataSet } from './data.ts';
import { marginObjective, restObjective } from './objectives.ts';
import { loadOrMeasure } from './result-cache.ts';
import { measureCase, type Case, type RunOutput, type Verdict } from './measure.ts';
import { toleranceRange, liblinearPeer, ourProgram } from './programs.ts';
import { footnote, report } from './report.ts';

const targetExcess = 1e-4;

type Loss = {
  readonly title: string;
  readonly ours: readonly string[];
  readonly peers: readonly number[];
  readonly squared: boolean;
  readonly epsilon?: number;
  readonly together?: boolean;
};

const squared = ['--loss', 'squared'];
const classes: readonly Loss[] = [
  { title: 'hinge', ours: ['svm', '--loss', 'hinge'], peers: [3], squared: false },
  { title: 'squared hinge', ours: ['svm', ...squared], peers: [1, 2], squared: true },
];
const numbers: readonly Loss[] = [
  { title: 'numbers', ours: ['svr'], peers: [13], squared: false, epsilon: 0.1 },
  {
    title: 'numbers, squared',
    ours: ['svr', ...squared],
    peers: [11, 12],
    squared: true,
    epsilon: 0.1,
  },
];
const many: readonly Loss[] = [
  {
    title: 'Crammer-Singer',
    ours: ['svm', '--multi-class', 'crammer-singer'],
    peers: [4],
    squared: false,
    together: true,
  },
];

function createCase(name: string, data: DataSet, loss: Loss): Case {
  const problem = readProblem(data);
  const lambda = 1 / problem.rows;
  const epsilon = loss.epsilon === undefined ? [] : ['--epsilon', String(loss.epsilon)];
  const args = [...loss.ours, ...epsilon, '--lambda', String(lambda), '--no-intercept'];
  const ours = (threads: number | undefined, tolerances: readonly number[]) =>
    ourProgram(threads, args, { data, tolerances });
  const isRest = loss.together !== true && loss.epsilon === undefined && problem.y.includes(2);
  const objective = (w: Float64Array) =>
    isRest
      ? restObjective(problem, w, { squared: loss.squared, lambda })
      : marginObjective(problem, w, { epsilon: undefined, ...loss, lambda });
  // The best known objective: that of Perpetuum at the smallest tolerance, whose gap is certified.
  const optimum = objective(ours(2, []).run(1e-6, undefined)!.coefficients);
  const more = loss.epsilon === undefined ? [] : ['-p', String(loss.epsilon)];
  const programs = [
    ...[undefined, 1, 2].map((threads) => ours(threads, toleranceRange(2, 5))),
    ...loss.peers.flatMap((solver) => liblinearPeer(solver, { data, more })),
  ];
  const evaluate = ({ coefficients }: Pick<RunOutput, 'coefficients'>): Verdict => {
    const excess = objective(coefficients) / optimum - 1;
    return { error: excess, excess };
  };
  return { name, wanted: targetExcess, judge: evaluate, programs };
}

const sets: readonly (readonly [string, readonly Loss[]])[] = smoke
  ? [
      ['smoke signs', classes],
      ['smoke ten', classes],
      ['smoke sparse', numbers],
    ]
  : [
      ['debbin', classes],
      ['a9a', classes],
      ['clicks', classes],
      ['ten', classes],
      ['sections', many],
      ['size', numbers],
    ];

for (const [set, losses] of sets) {
  for (const loss of losses) {
    const data = prepare(set);
    if ('missing' in data) {
      console.log(`LEFT OUT: ${set}: ${data.missing} is not there\n`);
      break;
    }
    const name = `svm ${set} ${loss.title}`;
    const kept = await loadOrMeasure(name, () => measureCase(createCase(name, data, loss)));
    if (kept !== undefined) report(`${set}, ${loss.title}`, kept);
  }
}
console.log(footnote);
