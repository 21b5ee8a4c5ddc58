// Timing cases for the kernels of topic models: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { call } from '../../../models/core/parallel/call.ts';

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
  return { documents, words, listed, size, bags, counts, table: [starts, rows, lengths, entries] };
}

/** The first fields of the plan, which both samplers share: assembly/lda/sample.ts. */
function planHeader(
  lab: KernelLab,
  topics: readonly number[],
  table: readonly number[],
): readonly number[] {
  const work = Array.from({ length: 7 }, () => lab.allocate(4 * (visit + 4)));
  const bits = 32 - Math.clz32(K);
  return [K, bits, ...topics, ...table, lab.floats(K, () => 0.1), lab.allocate(4 * K), ...work];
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
  call(lab, 'lda_place', {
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
  const plan = lab.plan([...planHeader(lab, [places, z], table), at], [beta, words * beta]);
  kernels.lda_begin(plan);
  kernels.lda_sample(0, listed, 3, 4, plan);
  return passArguments(listed, plan);
}

/** Maximum number of a word's tokens that are sampled in one visit: assembly/lda/proposals.ts. */
const visit = 16_384;

function proposals(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const { documents, words, listed, size, bags, counts, table } = corpus(lab, tokens);
  const [rowStart, index, count] = bags;
  const bytes = kernels.lda_mh_bytes(0, documents, K, 2 ** 20, rowStart, count);
  const [at, places] = [lab.allocate(bytes), lab.allocate(4 * size)];
  call(lab, 'lda_mh_place', {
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
  const scratch = [visit, K, K, 2 * K + 2, 2 * K, K].map((cells) => lab.allocate(4 * cells));
  const plan = lab.plan(
    [...planHeader(lab, [places, 0], table), at],
    [beta, words * beta],
    // Two proposals of each kind, and the tables that they are drawn from.
    { from: 25, words: [2, ...scratch] },
  );
  kernels.lda_begin(plan);
  kernels.lda_mh_begin(plan);
  kernels.lda_mh_sample(0, listed, 3, 4, plan);
  return passArguments(listed, plan);
}

const [classCount, lanes] = [8, 64];
const laneBytes = 4 * lanes;

/** Documents of 8 classes whose tokens have topics at random: assembly/medlda/plan.ts. */
function supervised(lab: KernelLab, tokens: number) {
  const { kernels } = lab;
  const documents = Math.max(1, Math.floor(tokens / perDocument));
  const words = Math.max(perDocument, Math.floor(tokens / perWord));
  const part = Math.floor(words / perDocument);
  const size = documents * perDocument;
  const data = [
    lab.integers(documents + 1, (i) => i * perDocument),
    lab.integers(size, (i) => (i % perDocument) * part + lab.randomBelow(part)),
    lab.allocate(4 * size),
    ...[documents, words, 1].map((rows) => lab.allocate(laneBytes * rows)),
    lab.integers(documents, () => lab.randomBelow(classCount)),
    lab.floats(documents * classCount, () => 1),
    lab.floats(classCount * lanes),
  ];
  const scratch = [1, 1, lanes, 1, 1, 1, 1, 1].map((rows) => lab.allocate(laneBytes * rows));
  const plan = lab.plan(
    [lanes, laneBytes, classCount, ...data, ...scratch.slice(0, -2)],
    [0, 0.1, beta, words * beta, 1, 1],
    { from: 18, words: scratch.slice(-2) },
  );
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
      const [P, b, work] = [8 * lanes * lanes, 8 * lanes, 16 * lanes].map((bytes) =>
        lab.allocate(bytes),
      );
      return { t: 0, first: 0, last, plan, P: P!, b: b!, work: work!, steps: last };
    },
  },
};
