// The plan tells the samplers of LDA (sample.ts, proposals.ts) where their data is. Each thread has its own.

@binding
@unmanaged
export class SamplerPlan {
  k: i32;
  /** Bits of a topic in a document's entry. */
  bits: i32;
  // The tokens of a part, and the table of a block of words: see sample.ts.
  places: usize;
  topics: usize;
  starts: usize;
  rows: usize;
  lengths: usize;
  entries: usize;
  /** α, f32, with 0 up to `padTopics`. */
  alpha: usize;
  /** n_k, i32. */
  totals: usize;

  // Scratch of the exact sampler and of the first pass, initially 0. By topic: q (f32, padded), n_wk (i32), a mark (u8).
  q: usize;
  counts: usize;
  marks: usize;
  /** The topics of the current word, i32. proposals.ts lists a word's new topics here, up to MAX_VISIT_TOKENS. */
  listed: usize;
  // The partial sums of α q, f64.
  sums: usize;
  tops: usize;
  /** 4 bytes for each topic of a document. */
  running: usize;

  documents: usize;
  beta: f64;
  vBeta: f64;

  // Only for proposals.ts. lda_mh_begin sets the first two.
  alphaSum: f64;
  isUniform: i32;
  /** Proposals of each kind for a token. */
  steps: i32;
  /** MAX_VISIT_TOKENS × i32. */
  tokenTopics: usize;
  // The table of the word proposal: K × i32 each, and its guide.
  ends: usize;
  tableTopics: usize;
  guide: usize;
  // The table of α: K × f64 and K × i32.
  alphaEnds: usize;
  alphaGuide: usize;
}

/** Maximum number of tokens handled in one visit of a word: they must fit into scratch memory. */
@binding
export const MAX_VISIT_TOKENS: i32 = 16384;

/** K, padded to whole partial sums. */
@binding
function padTopics(k: i32): i32 {
  return k + 31 & -32;
}

@binding
function sumsBytes(k: i32): i32 {
  return padTopics(k) / 32 * 8;
}

@binding
function topsBytes(k: i32): i32 {
  return (k + 1023) / 1024 * 8;
}

@binding
function guideBytes(k: i32): i32 {
  return (2 * k + 2) * 4;
}
