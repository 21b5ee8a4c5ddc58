// Timing cases for the kernels of topic models: see ../cases.ts.
import {
  SamplerPlan,
  MAX_VISIT_TOKENS,
  guideBytes,
} from '../../../engine/memory/bindings/lda/plan.ts';
import { MedldaPlan, weightsWorkBytes } from '../../../engine/memory/bindings/medlda/plan.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { callKernel } from '../../../models/core/solver/buffers.ts';

/** Number of topics, tokens per document (all different words), and mean tokens per word. */
const [K, perDocument, perWord] = [128, 64, 32];
const beta = 0.01;

/** Generates documents of random words, and an empty word-topic table for them. */
function corpus(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const documents = Math.max(1, Math.floor(tokens / perDocument));
  const words = Math.max(perDocument, Math.floor(tokens / perWord));
  const size = documents * perDocument;
  const part = Math.floor(words / perDocument);
  const rowStart = lab.integers(documents + 1, (i) => i * perDocument);
  const index = lab.integers(size, (i) => (i % perDocument) * part + lab.randomBelow(part));
  const count = lab.integers(size, () => 1);
  const counts = lab.allocate(4 * words);
  kernels.lda_count(0, documents, rowStart, index, count, counts);
  const [rows, lengths] = [lab.allocate(4 * (words + 1)), lab.allocate(4 * words)];
  const entries = lab.allocate(8 * kernels.lda_rows(words, K, counts, rows, lengths));
  const starts = lab.allocate(8 * (words + 1));
  const listed = kernels.lda_list(words, counts, starts);
  const bags = [rowStart, index, count] as const;
  return {
    documents,
    words,
    listed,
    size,
    bags,
    counts,
    table: { starts, rows, lengths, entries },
  };
}

/** The fields of the plan that both samplers need, apart from those of the corpus. */
function planSampler(lab: KernelLab, words: number) {
  const allocate = () => lab.allocate(4 * (MAX_VISIT_TOKENS + 4));
  return {
    k: K,
    bits: 32 - Math.clz32(K),
    alpha: lab.floats(K, () => 0.1),
    totals: lab.allocate(4 * K),
    q: allocate(),
    counts: allocate(),
    marks: allocate(),
    listed: allocate(),
    sums: allocate(),
    tops: allocate(),
    running: allocate(),
    beta,
    vBeta: words * beta,
  };
}

/** Arguments for one sampling pass over the listed words. */
const passArguments = (listed: number, plan: number) => {
  return { first: 0, last: listed, stateLow: 1, stateHigh: 2, plan };
};

function exact(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const { documents, words, listed, size, bags, counts, table } = corpus(lab, tokens);
  const [rowStart, index, count] = bags;
  const bytes = kernels.lda_document_bytes(0, documents, K, 2 ** 20, rowStart, count);
  const [at, places, z] = [lab.allocate(bytes), lab.allocate(4 * size), lab.allocate(4 * size)];
  callKernel(lab, 'lda_place', {
    first: 0,
    last: documents,
    k: K,
    place: 0,
    rowStart,
    index,
    count,
    cursors: counts,
    documents: at,
    places,
    topics: z,
  });
  const plan = lab.struct(SamplerPlan, {
    ...planSampler(lab, words),
    ...table,
    places,
    topics: z,
    documents: at,
  });
  kernels.lda_begin(plan);
  kernels.lda_sample(0, listed, 3, 4, plan);
  return passArguments(listed, plan);
}

function proposals(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const { documents, words, listed, size, bags, counts, table } = corpus(lab, tokens);
  const [rowStart, index, count] = bags;
  const bytes = kernels.lda_mh_bytes(0, documents, K, 2 ** 20, rowStart, count);
  const [at, places] = [lab.allocate(bytes), lab.allocate(4 * size)];
  callKernel(lab, 'lda_mh_place', {
    first: 0,
    last: documents,
    k: K,
    place: 0,
    rowStart,
    index,
    count,
    cursors: counts,
    documents: at,
    places,
  });
  const plan = lab.struct(SamplerPlan, {
    ...planSampler(lab, words),
    ...table,
    places,
    documents: at,
    steps: 2,
    tokenTopics: lab.allocate(4 * MAX_VISIT_TOKENS),
    ends: lab.allocate(4 * K),
    tableTopics: lab.allocate(4 * K),
    guide: lab.allocate(guideBytes(K)),
    alphaEnds: lab.allocate(8 * K),
    alphaGuide: lab.allocate(4 * K),
  });
  kernels.lda_begin(plan);
  kernels.lda_mh_begin(plan);
  kernels.lda_mh_sample(0, listed, 3, 4, plan);
  return passArguments(listed, plan);
}

const [classCount, lanes] = [8, 64];
const laneBytes = 4 * lanes;

/** Documents of 8 classes whose tokens have topics at random. */
function supervised(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const documents = Math.max(1, Math.floor(tokens / perDocument));
  const words = Math.max(perDocument, Math.floor(tokens / perWord));
  const part = Math.floor(words / perDocument);
  const size = documents * perDocument;
  const allocateRows = (rows = 1) => lab.allocate(laneBytes * rows);
  const plan = lab.struct(MedldaPlan, {
    k: lanes,
    rowBytes: laneBytes,
    classes: classCount,
    starts: lab.integers(documents + 1, (i) => i * perDocument),
    words: lab.integers(size, (i) => (i % perDocument) * part + lab.randomBelow(part)),
    topics: lab.allocate(4 * size),
    counts: allocateRows(documents),
    table: allocateRows(words),
    totals: allocateRows(),
    targets: lab.integers(documents, () => lab.randomBelow(classCount)),
    lambda: lab.floats(documents * classCount, () => 1),
    eta: lab.floats(classCount * lanes),
    inverse: allocateRows(),
    running: allocateRows(),
    factors: allocateRows(lanes),
    stamps: allocateRows(),
    residuals: allocateRows(),
    gains: allocateRows(),
    without: allocateRows(),
    stayWeights: allocateRows(),
    alpha: 0.1,
    beta,
    vBeta: words * beta,
    cost: 1,
    margin: 1,
  });
  const all = { first: 0, last: documents, low: 0, high: words };
  kernels.medlda_open(0, documents, 0, words, 3, 4, plan);
  return { ...all, stateLow: 1, stateHigh: 2, plan, steps: size };
}

export const topics: TimingCases = {
  lda_sample: { per: 'token', bytes: 16 + 4 + 8, args: exact },
  lda_mh_sample: { per: 'token', bytes: 4 + 4 + 8 + 8, args: proposals },
  medlda_sample: {
    per: 'token',
    bytes: 8 + laneBytes / perDocument + laneBytes / perWord,
    args: supervised,
  },
  medlda_system: {
    per: 'document',
    bytes: laneBytes,
    args(lab, documents) {
      const { last, plan } = supervised(lab, documents * perDocument);
      const [P, b, work] = [8 * lanes * lanes, 8 * lanes, weightsWorkBytes(lanes)].map((bytes) =>
        lab.allocate(bytes),
      );
      return { t: 0, first: 0, last, plan, P: P!, b: b!, work: work!, steps: last };
    },
  },
};
