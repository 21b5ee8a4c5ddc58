// Generates the manual's measured figures from bench/results: the charts, and the text between `<!-- measured NAME -->` and
// `<!-- end -->`.
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { openResults } from '../../benchmarks/results.mjs';
import { writeIfChanged } from '../../incremental.mjs';
import { root } from '../../setup.mjs';
import { describeAccuracy, describeFailedChecks } from './accuracy.mjs';
import { formatOrigin } from './format.mjs';
import { drawScalingChart } from './scaling-chart.mjs';
import {
  describeManyCores,
  describeParameterServer,
  describeScaling,
  describeScalingLosses,
  describeTwoHosts,
  describeWeakScaling,
  readTurns,
} from './scaling.mjs';
import { describeDataSize, describeManyRows, describeModelSize } from './size.mjs';
import { drawSpeedChart } from './speed-chart.mjs';
import {
  describeModels,
  describeProducts,
  describeShapes,
  describeSpeed,
  describeSpeedLosses,
  readFullSizeJobs,
} from './speed.mjs';
import { describeSpeedSummary, describeSummary } from './summary.mjs';
import { describeMaps, describeVectorIndex, describeVectors } from './vectors.mjs';

function describeRun({ run }) {
  if (run === null) return [];
  const peers = Object.entries(run.peers).map((peer) => peer.join(' '));
  return [
    `All figures were measured by \`npm run bench${run.smoke ? ' -- --smoke' : ''}\` with seed ${run.seed}, on ${run.date}: ${formatOrigin(run)}.\nPeers: ${peers.join(', ')}.`,
    run.incomplete.length > 0 &&
      `Incomplete steps: ${run.incomplete.join(', ')}. The tables count their finished jobs.`,
  ];
}

/** Each function returns paragraphs; false or empty ones are left out. */
const blocks = {
  summary: [describeSummary],
  run: [describeRun],
  speed: [describeSpeed],
  models: [describeModels],
  shapes: [describeShapes],
  products: [describeProducts],
  accuracy: [describeAccuracy],
  scaling: [describeScaling],
  'many-cores': [describeManyCores],
  'weak-scaling': [describeWeakScaling],
  'parameter-server': [describeParameterServer],
  vectors: [describeVectorIndex, describeVectors, describeMaps],
  'model-size': [describeModelSize],
  'data-size': [describeDataSize],
  'many-rows': [describeManyRows],
  losses: [describeSpeedLosses, describeFailedChecks, describeScalingLosses],
  'speed-summary': [describeSpeedSummary],
  'two-hosts': [describeTwoHosts],
};

const fillBlocks = (page, results) =>
  page.replaceAll(/^(<!-- measured (\S+) -->)\n[^]*?^(<!-- end -->)$/gm, (_, start, name, end) => {
    const paragraphs = blocks[name].flatMap((describe) => describe(results)).filter(Boolean);
    return [start, paragraphs.join('\n\n') || 'Not measured.', end].join('\n\n');
  });

/** Writes the pages and charts below `folder`, from the results there. */
export function writePages(folder) {
  const results = openResults(folder);
  const files = [
    ...['README.md', 'docs/benchmarks.md', 'docs/further-benchmarks.md'].map((path) => [
      path,
      fillBlocks(readFileSync(join(root, path), 'utf8'), results),
    ]),
    ...drawSpeedChart(readFullSizeJobs(results)),
    ...drawScalingChart([...readTurns(results)]),
  ];
  mkdirSync(join(folder, 'docs/images'), { recursive: true });
  for (const [path, contents] of files) writeIfChanged(join(folder, path), contents);
}
