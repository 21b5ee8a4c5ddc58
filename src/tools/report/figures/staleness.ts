// Measured staleness of reads, with ssp and essp under the same bound (Dai et al. 2015).
import { maxBy } from '../../../base/lists.ts';
import { barChart } from '../chart/bars.ts';
import { seedsText, type Drawing, type ReportSettings, type Figure } from '../figure.ts';
import { findPolicy, type Results } from '../run.ts';
import { medianRange, formatMedianRange } from '../median-range.ts';
import { policies, scenes, simulation, simulations, staleness as bound } from './simulated.ts';

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

function draw(settings: ReportSettings, results: Results): Drawing {
  const { seeds } = settings;
  const byScene = scenes.map((scene) =>
    // With bsp no read lags.
    policies.slice(1).map(({ consistency, ...policy }) => {
      const rows = seeds.map((seed) =>
        findPolicy(results.of(simulation(settings, scene, seed)), consistency),
      );
      return { ...policy, rows, mean: medianRange(rows.map(({ meanStaleness }) => meanStaleness)) };
    }),
  );
  const histograms = byScene
    .flat()
    .flatMap(({ rows }) => rows.map((row) => row.stalenessHistogram));
  const longest = maxBy(histograms, ({ length }) => length - 1);
  const lags = Array.from({ length: Math.max(bound, longest) + 2 }, (_, lag) => lag);
  const [baseline, stalls] = byScene.map(([ssp, essp]) => ({ ssp: ssp!.mean, essp: essp!.mean }));
  const text = (value: number) => value.toFixed(1);
  return {
    finding:
      `Reads are ${text(baseline!.essp.middle)} clocks behind with essp, ${text(baseline!.ssp.middle)} with ssp; ` +
      `${bound} are allowed`,
    detail:
      `Mean staleness without stalls, with its range over seeds: ${formatMedianRange(baseline!.essp, text)} and ` +
      `${formatMedianRange(baseline!.ssp, text)}. While hosts stall it is ${formatMedianRange(stalls!.essp, text)} and ` +
      `${formatMedianRange(stalls!.ssp, text)}. Each of ` +
      `${sum(histograms.flat()).toLocaleString('en-US')} reads was checked against a hidden table that counts the clocks ` +
      `it includes; the maximum staleness was ${longest}.`,
    holds:
      baseline!.essp.high < baseline!.ssp.low &&
      stalls!.essp.high < stalls!.ssp.low &&
      longest <= bound,
    charts: scenes.map(({ name: chart }, i) => ({
      ...barChart({
        id: chart,
        title: chart,
        labels: ['staleness, clocks', 'share of reads, %'],
        groups: lags.map(String),
        series: byScene[i]!.map(({ name, style, rows }) => {
          const values = lags.map((lag) =>
            rows.map(
              ({ stalenessHistogram: histogram }) => (100 * (histogram[lag] ?? 0)) / sum(histogram),
            ),
          );
          return { name, style, values };
        }),
        seeds,
        bound: { after: bound, name: 's' },
      }),
      // The exported data has the counts of reads; the bars show shares.
      data: byScene[i]!.flatMap(({ name: series, rows }) =>
        rows.flatMap(({ stalenessHistogram }, at) =>
          stalenessHistogram.map((y, x) => ({ chart, series, seed: seeds[at]!, x, y })),
        ),
      ),
    })),
  };
}

export const stalenessOfReads = (settings: ReportSettings): Figure => ({
  id: 'staleness',
  runs: simulations(settings),
  draw: (results) => draw(settings, results),
  rule: 'essp has lower staleness than ssp for every seed, and no read exceeds the bound',
  measure: 'counts',
  claim: 'Eager pushes keep reads fresher than the staleness bound requires.',
  method: 'The same job; a histogram of the staleness of all reads.',
  varied: `seeds ${seedsText(settings.seeds)} in --random-state and --sim-seed; without --straggler`,
});
