// The objective against time, with and without killed hosts. Both runs should end with the same model.
import { maxBy, minBy } from '../../../base/lists.ts';
import { lastItem } from '../../../base/assert.ts';
import { lineChart } from '../chart/lines.ts';
import { linearScale } from '../../../base/chart/scale.ts';
import {
  splitArgs,
  type Drawing,
  type ReportSettings,
  type Figure,
  type SeriesStyle,
} from '../figure.ts';
import { findTrainResult, listProgress, type Results, type Run } from '../run.ts';

const names = ['no host is killed', 'three are killed'] as const;

/** The runs with and without kills. */
function listRuns({ quick, data }: ReportSettings): readonly Run[] {
  const trees = quick ? 50 : 400;
  const options = `--n-estimators ${trees} --threads 1 --checkpoint state --checkpoint-interval 0.5s`;
  const job = [...splitArgs('--local 3 -- train boosting'), data('a9a.gz'), ...splitArgs(options)];
  const after = [0.25, 0.5, 0.75].map((share) => Math.round(share * trees));
  return [[], after].map((kills, i): Run => {
    const label = `three real hosts, ${names[i]}`;
    return { args: ['launch', ...job], label, cost: quick ? 5 : 20, timed: 'alone', kills };
  });
}

function draw(settings: ReportSettings, results: Results): Drawing {
  const runs = listRuns(settings).map((run, i) => {
    const lines = results.of(run);
    const points = listProgress(lines).flatMap(({ sinceStart: x, objective: y }) =>
      x === undefined || y === undefined ? [] : [{ x, y }],
    );
    return {
      name: names[i]!,
      style: i as SeriesStyle,
      runs: [{ points }],
      points,
      done: findTrainResult(lines),
    };
  });
  const [baseline, withKills] = runs.map(({ done }) => done);
  const [baselineEnd, withKillsEnd] = runs.map(({ points }) => lastItem(points).x);
  const holds = baseline!.modelHash === withKills!.modelHash;
  const all = runs.flatMap(({ points }) => points);
  const [xs, ys] = [all.map(({ x }) => x), all.map(({ y }) => y)];
  return {
    finding: holds
      ? 'After three host failures the model is bit-identical'
      : 'After three host failures the model differs',
    detail:
      `Training resumed ${withKills!.restarts ?? 0} times from its last checkpoint, saved twice a second, and took ` +
      `${withKillsEnd!.toFixed(1)} s instead of ${baselineEnd!.toFixed(1)} s. The curve steps back where work since the checkpoint is repeated.`,
    holds,
    charts: [
      lineChart({
        id: 'kills',
        title: 'three single-threaded processes',
        x: {
          label: 'seconds since the start',
          scale: linearScale({ from: 0, to: maxBy(xs) }),
        },
        y: {
          label: 'objective',
          scale: linearScale({ from: minBy(ys), to: maxBy(ys) }),
        },
        series: runs,
      }),
    ],
  };
}

export const killedHosts = (settings: ReportSettings): Figure => ({
  id: 'kills',
  claim: 'A host failure costs only the work since the last checkpoint.',
  rule: 'the two models are bit-identical',
  measure: 'real time',
  method:
    'Three host processes on this machine. They are killed in turn, after a quarter, half and three quarters of the trees.',
  varied: 'one run without kills',
  runs: listRuns(settings),
  draw: (results) => draw(settings, results),
});
