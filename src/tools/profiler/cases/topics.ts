// Timing cases for the kernels of topic models: see ../cases.ts.
import type { Cases } from '../case.ts';
import type { Lab } from '../kernel-lab.ts';
import { call } from '../../../models/core/parallel/call.ts';

/** Number of topics, tokens per document (all different words), and mean tokens per word. */
const [K, each, perWord] = [128, 64, 32];
const beta = 0.01;

/** Generates documents of random words, and an empty word-topic table for them. */
function corpus(lab: Lab, tokens: number) {
  const { kernels } = lab;
  const documents = Math.max(1, Math.floor(tokens / each));
  const words = Math.max(each, Math.floor(tokens / perWord));
  const size = documents * each;
  const part = Math.floor(words / each);
  const rowStart = lab.integers(documents + 1, (i) => i * each);
  const index = lab.integers(size, (i) => (i % each) * part + lab.below(part));
  const count = lab.integers(size, () => 1);
  const counts = lab.room(4 * words);
  kernels.lda_count(0, documents, rowStart, index, count, counts);
  const [rows, lengths] = [lab.room(4 * (words + 1)), lab.room(4 * words)];
  const entries = lab.room(8 * kernels.lda_rows(words, K, counts, rows, lengths));
  const starts = lab.room(8 * (words + 1));
  const listed = kernels.lda_list(words, counts, starts);
  const bags = [rowStart, index, count] as const;
  return { documents, words, listed, size, bags, counts, table: [starts, rows, lengths, entries] };
}

/** The first fields of the plan, which both samplers share: assembly/lda/sample.ts. */
function headOf(lab: Lab, topics: readonly number[], table: readonly number[]): readonly number[] {
  const work = Array.from({ length: 7 }, () => lab.room(4 * (visit + 4)));
  const bits = 32 - Math.clz32(K);
  return [K, bits, ...topics, ...table, lab.floats(K, () => 0.1), lab.room(4 * K), ...work];
}

/** Arguments for one sampling pass over the listed words. */
const passOf = (listed: number, plan: number) => {
  return { first: 0, last: listed, stateLow: 1, stateHigh: 2, plan };
};

function exact(lab: Lab, tokens: number) {
  const { kernels } = lab;
  const { documents, words, listed, size, bags, counts, table } = corpus(lab, tokens);
  const [rowStart, index, count] = bags;
  const bytes = kernels.lda_document_bytes(0, documents, K, 2 ** 20, rowStart, count);
  const [at, places, z] = [lab.room(bytes), lab.room(4 * size), lab.room(4 * size)];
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
  const plan = lab.plan([...headOf(lab, [places, z], table), at], [beta, words * beta]);
  kernels.lda_begin(plan);
  kernels.lda_sample(0, listed, 3, 4, plan);
  return passOf(listed, plan);
}

/** Maximum number of a word's tokens that are sampled in one visit: assembly/lda/proposals.ts. */
const visit = 16_384;

function proposals(lab: Lab, tokens: number) {
  const { kernels } = lab;
  const { documents, words, listed, size, bags, counts, table } = corpus(lab, tokens);
  const [rowStart, index, count] = bags;
  const bytes = kernels.lda_mh_bytes(0, documents, K, 2 ** 20, rowStart, count);
  const [at, places] = [lab.room(bytes), lab.room(4 * size)];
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
  const own = [visit, K, K, 2 * K + 2, 2 * K, K].map((cells) => lab.room(4 * cells));
  const plan = lab.plan(
    [...headOf(lab, [places, 0], table), at],
    [beta, words * beta],
    // Two proposals of each kind, and the tables that they are drawn from.
    { from: 25, words: [2, ...own] },
  );
  kernels.lda_begin(plan);
  kernels.lda_mh_begin(plan);
  kernels.lda_mh_sample(0, listed, 3, 4, plan);
  return passOf(listed, plan);
}

const [classCount, lanes] = [8, 64];
const laneBytes = 4 * lanes;

/** Documents of 8 classes whose tokens have topics at random: assembly/medlda/plan.ts. */
function supervised(lab: Lab, tokens: number) {
  const { kernels } = lab;
  const documents = Math.max(1, Math.floor(tokens / each));
  const words = Math.max(each, Math.floor(tokens / perWord));
  const part = Math.floor(words / each);
  const size = documents * each;
  const data = [
    lab.integers(documents + 1, (i) => i * each),
    lab.integers(size, (i) => (i % each) * part + lab.below(part)),
    lab.room(4 * size),
    ...[documents, words, 1].map((rows) => lab.room(laneBytes * rows)),
    lab.integers(documents, () => lab.below(classCount)),
    lab.floats(documents * classCount, () => 1),
    lab.floats(classCount * lanes),
  ];
  const own = [1, 1, lanes, 1, 1, 1, 1, 1].map((rows) => lab.room(laneBytes * rows));
  const plan = lab.plan(
    [lanes, laneBytes, classCount, ...data, ...own.slice(0, -2)],
    [0, 0.1, beta, words * beta, 1, 1],
    { from: 18, words: own.slice(-2) },
  );
  const all = { first: 0, last: documents, low: 0, high: words };
  kernels.medlda_open(0, documents, 0, words, 3, 4, plan);
  return { ...all, stateLow: 1, stateHigh: 2, plan, steps: size };
}

export const topics: Cases = {
  lda_sample: { per: 'token', bytes: 16 + 4 + 8, args: exact },
  lda_mh_sample: { per: 'token', bytes: 4 + 4 + 8 + 8, copiesLittle: true, args: proposals },
  medlda_sample: {
    per: 'token',
    bytes: 8 + laneBytes / each + laneBytes / perWord,
    copiesLittle: true,
    args: supervised,
  },
  medlda_system: {
    per: 'document',
    bytes: laneBytes,
    args(lab, documents) {
      const { last, plan } = supervised(lab, documents * each);
      const [P, b, work] = [8 * lanes * lanes, 8 * lanes, 16 * lanes].map((bytes) =>
        lab.room(bytes),
      );
      return { t: 0, first: 0, last, plan, P: P!, b: b!, work: work!, steps: last };
    },
  },
};
