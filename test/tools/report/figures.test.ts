// Conclusions of the report: each figure from made-up results, once as claimed and once not.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findExampleData, findExampleProgram } from '../../../src/apps/cli/commands/demo.ts';
import { linearScale, logScale } from '../../../src/base/chart/scale.ts';
import { formatReportData } from '../../../src/tools/report/data.ts';
import type { SimulatedPolicy } from '../../../src/jobs/job.ts';
import type { ReportSettings } from '../../../src/tools/report/figure.ts';
import { findConvergencePoint } from '../../../src/tools/report/figures/reached.ts';
import { listTrainings } from '../../../src/tools/report/figures/trainings.ts';
import {
  formatOutcomeCounts,
  reportPage,
  type FigureResult,
} from '../../../src/tools/report/page.ts';
import { listFigures } from '../../../src/tools/report/report.ts';
import { findTrainResult, runKey, listProgress } from '../../../src/tools/report/run.ts';
import { executeRuns } from '../../../src/tools/report/runner.ts';
import { medianRange, combineCurves } from '../../../src/tools/report/median-range.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { perpetuum, withFolder } from '../../helpers/command.ts';
import { all, longTest } from '../../helpers/long.ts';
import { createResults } from '../../helpers/report-runs.ts';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';

const paths = { data: (name: string) => name, program: (name: string) => name };
const extent: ReportSettings = { quick: false, seeds: [1, 2, 3], threads: 2, ...paths };
const figures = listFigures(extent);

const drawFigures = (claimed: boolean): readonly FigureResult[] =>
  figures.map((figure) => ({ figure, drawn: figure.draw(createResults(claimed)) }));

const failed: FigureResult = { figure: figures[0]!, drawn: new Error('train <mlr>: no disk') };
const facts = {
  command: 'perpetuum report',
  machine: 'a <machine>',
  seconds: 80,
  done: 3,
  runs: 3,
};

for (const figure of figures) {
  test(`report: ${figure.id}: the verdict follows from the runs`, () => {
    const [yes, no] = [true, false].map((claimed) => figure.draw(createResults(claimed)));
    assert.ok(yes!.holds, yes!.finding);
    assert.not(no!.holds, no!.finding);
    for (const { svg, data } of [yes!, no!].flatMap(({ charts }) => charts)) {
      assert.not.match(svg, /NaN|undefined|Infinity/);
      assert.ok(data.length > 0 && data.every(({ y }) => Number.isFinite(y)));
    }
  });
}

test('report: a run has converged only once it stays near the optimum', () => {
  const at = (objectives: readonly number[]) =>
    findConvergencePoint(
      {
        ...({} as SimulatedPolicy),
        objectives: objectives.map((objective, seconds) => {
          return { seconds, objective, clocks: 0, clocksMean: 0 };
        }),
      },
      1,
      ({ seconds }) => seconds,
    );
  assert.is(at([3, 0.9, 2, 0, 0.5]), 2.5);
  assert.is(at([3, 0.9, 2]), Infinity);
  assert.is(at([0.5, 0.4]), 0);
});

test('report: a figure reads only the runs that it declares', () => {
  for (const figure of figures) {
    const asked = new Set(figure.runs.map(runKey));
    const { of, machine } = createResults(true);
    figure.draw({
      machine,
      of(run) {
        assert.ok(asked.has(runKey(run)), `${figure.id}: ${runKey(run)}`);
        return of(run);
      },
    });
  }
});

test('report: the page counts outcomes, names failures and escapes HTML', () => {
  const shown = [...drawFigures(true).slice(1, 3), ...drawFigures(false).slice(3, 4), failed];
  assert.is(formatOutcomeCounts(shown), '2 shown, 1 not shown, 1 no data');
  const page = reportPage(shown, facts);
  assert.match(page, /Not shown: reads are/);
  assert.match(page, /tested with 3 runs on this machine: 2 shown/);
  assert.match(reportPage(shown, { ...facts, done: 1 }), /tested with 1 of 3 runs on this machine/);
  const here = listFigures({
    ...extent,
    data: (name) => `/opt/lib/examples/data/${name}`,
    program: (name) => `/opt/lib/build/examples/${name}`,
  });
  const failures = here.map((figure) => ({ figure, drawn: new Error('no disk') }));
  assert.not.match(reportPage(failures, facts), /\/opt\//);
  assert.match(page, /train &lt;mlr&gt;: no disk/);
  assert.match(page, /a &lt;machine&gt;/);
  assert.match(
    page,
    /virtual time<\/span>.*\n[^]*counts as shown if essp needs at most 0\.8 of the time/,
  );
  // The command of a figure can be copied.
  const text = page.replaceAll(/<\/?span>/g, '').replaceAll(/ +/g, ' ');
  assert.match(
    text,
    /<pre>perpetuum simulate --hosts 4 --push 5ms --latency 1ms --straggler transient:4clocks/,
  );
});

test('report: --data has every number that is drawn, as CSV or JSON', () => {
  const shown = drawFigures(true);
  const count = shown.reduce(
    (sum, { drawn }) =>
      sum + (drawn instanceof Error ? 0 : drawn.charts.flatMap(({ data }) => data).length),
    0,
  );
  const [head, ...rows] = formatReportData(shown, 'a.csv').trimEnd().split('\n');
  assert.is(head, 'figure,chart,series,seed,x,y');
  assert.is(rows.length, count);
  assert.ok(rows.includes('time,no stragglers,bsp,1,0,0.5'));
  assert.is((JSON.parse(formatReportData(shown, 'a.json')) as unknown[]).length, count);
});

test('report: axes use round limits, and curves show the median over seeds', () => {
  const texts = ({ ticks }: ReturnType<typeof linearScale>) =>
    ticks.map(({ text }) => text).join(' ');
  assert.is(texts(linearScale({ from: 0, to: 0.93 })), '0 0.2 0.4 0.6 0.8 1');
  assert.is(texts(linearScale({ from: -8.13, to: -7.2 })), '−8.2 −8 −7.8 −7.6 −7.4 −7.2');
  assert.is(texts(logScale({ from: 0.01, to: 100 })), '0.01 0.1 1 10 100');
  // Equal values, such as errors that are all 0, have a place, too.
  assert.is(linearScale({ from: 0, to: 0 }).toFraction(0), 0);
  assert.is(linearScale({ from: 5, to: 5 }).toFraction(5), 0);
  assert.equal(medianRange([4, 1, 2, 9]), { low: 1, middle: 3, high: 9 });
  const courses = [1, 2, 6].map((slope) => [0, 1, 2].map((x) => ({ x, y: slope * x })));
  assert.equal(combineCurves(courses).at(-1), { x: 2, low: 2, middle: 4, high: 12 });
});

longTest('report: an in-process run matches the equivalent command', async () => {
  const digits = findExampleData('digits.csv.gz');
  // A program has options of its own.
  const options = ['--drop', '64', '--n-components', '3', '--consistency', 'bsp'];
  const program = [findExampleProgram('10-factorization.js'), digits, ...options];
  for (const named of [['mlr', digits], program]) {
    const job = ['train', ...named, '--max-iter', '5'];
    const run = { args: [...job, '--threads', '2', '--partitions', '3'], label: '', cost: 1 };
    const { signal } = new AbortController();
    const typed = { ...run, timed: 'alone' } as const;
    const results = await executeRuns([run, typed], {
      concurrency: 1,
      signal,
      onRun: () => undefined,
    });
    const [own, other] = [run, typed].map((one) => findTrainResult(results.of(one)));
    assert.is(own!.modelHash, other!.modelHash);
    assert.equal(listProgress(results.of(run)), listProgress(results.of(typed)));
  }
});

for (const { name, job } of listTrainings(extent)) {
  test(`report: the command line accepts the job of ${name}`, async () => {
    const args = job({ ...extent, data: findExampleData, program: findExampleProgram });
    const { code, err } = await perpetuum(['train', ...args, '--max-iter', '1', '--threads', '1']);
    assert.is(code, 0, err);
  });
}

test('report: a fault-injection run resolves relative paths and leaves no checkpoint', async () => {
  const data = relative(process.cwd(), findExampleData('digits.csv.gz'));
  const args = ['train', 'mlr', data, '--max-iter', '3', '--checkpoint', 'state-of-report'];
  const run = { args, label: '', cost: 1, kills: [] };
  const { signal } = new AbortController();
  const results = await executeRuns([run], { concurrency: 1, signal, onRun: () => undefined });
  const lines = results.of(run);
  assert.ok(findTrainResult(lines).modelHash.length > 0);
  assert.ok(lines.every(({ sinceStart }) => Number(sinceStart) > 0));
  assert.not(existsSync('state-of-report'));
});

test('report: a run that fails leaves its figure without data, with the reason', async () => {
  const run = { args: ['train', 'mlr', 'nowhere.csv'], label: '', cost: 1 };
  const { signal } = new AbortController();
  const results = await executeRuns([run], { concurrency: 1, signal, onRun: () => undefined });
  assert.throws(() => results.of(run), /perpetuum train mlr nowhere\.csv: .*nowhere\.csv/);
});

test('report: wrong arguments are refused before anything runs', async () => {
  for (const [args, rule] of [
    [['page.html'], /takes no arguments, got "page\.html"\n.*--out page\.html/],
    [['--only', 'time,speed'], /--only takes figure names, got "speed"\n.*kills/],
    [['--data', 'numbers.txt'], /--data must end in \.csv or \.json, got "numbers\.txt"/],
  ] as const) {
    const { code, err } = await perpetuum(['report', ...args]);
    assert.is(code, 2, err);
    assert.match(err, rule);
  }
});

const browser = all ? findBrowser() : undefined;
if (browser === undefined) {
  process.stdout.write('SKIPPED the report in a browser: npm run test:all, with a chromium\n');
} else {
  test('in a browser: the report is responsive and accessible in light and dark mode', () =>
    withFolder(async (folder) => {
      const file = join(folder, 'report.html');
      const mixed = [failed, ...drawFigures(true).slice(1, 4), ...drawFigures(false).slice(4)];
      writeFileSync(file, reportPage(mixed, facts));
      await withBrowser(browser, async (tab) => {
        for (const width of [360, 1280, 3840]) {
          for (const dark of [false, true]) {
            await tab.open(pathToFileURL(file).href, { width, height: 900, dark });
            assert.is(await tab.evaluate('document.documentElement.scrollWidth'), width);
            assert.equal(await tab.barriers(), [], `${width} px, dark: ${dark}`);
          }
        }
        assert.equal(tab.complaints, []);
      });
    }));
}

if (all) {
  test('perpetuum report --quick writes all figures and their data from real runs', () =>
    withFolder(async (folder) => {
      const ended = await perpetuum(['report', '--quick', '--data', 'numbers.csv'], folder);
      assert.is(ended.code, 0, ended.err);
      assert.match(
        ended.out,
        /\n\n\d shown.*\npage: open report\.html in a browser; numbers: numbers\.csv\n$/,
      );
      const page = readFileSync(join(folder, 'report.html'), 'utf8');
      assert.is(page.match(/<figure /g)?.length, figures.length);
      assert.ok(readFileSync(join(folder, 'numbers.csv'), 'utf8').split('\n').length > 500);
    }));
}

test.run();
