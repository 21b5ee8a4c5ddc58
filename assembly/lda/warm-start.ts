// The first pass when topics start from a trained model. Tokens get their topics as if the model's counts m_kw
// belonged to the new corpus:
//
//   lda      lend ─▶ the sampler's first pass (sample.ts, first-pass.ts) ─▶ take back
//   medlda   p(z = k) ∝ (n_dk + α) m_kw / (m_k + Vβ)
//
// The model's counts are sparse rows: `starts` (V + 1 i32) has each word's first index in `topics` and `counts` (i32).
import { hashToUniform } from '../random';
import { MedldaPlan } from '../medlda/plan';

/**
 * Copies the rows of words [first, last) for the sampler, with the model's counts added. The row of word w begins at
 * entry rows[w] + starts[w] of outEntries, so that both sets of counts fit. marks: K × i32, zero on entry and return.
 */
export function lda_lend(
  first: i32, last: i32, starts: usize, topics: usize, counts: usize, rows: usize, lengths: usize,
  entries: usize, outRows: usize, outLengths: usize, outEntries: usize, marks: usize,
): void {
  for (let w = <usize>first << 2; w < <usize>last << 2; w += 4) {
    const from = load<i32>(starts + w), to = load<i32>(starts + w, 4), length = load<i32>(lengths + w);
    const row = entries + (<usize>load<i32>(rows + w) << 3);
    const firstEntry = load<i32>(rows + w) + from;
    const out = outEntries + (<usize>firstEntry << 3);
    let listed: usize = 0;
    for (let j: usize = 0; j < <usize>length << 3; j += 8) {
      store<i32>(marks + (<usize>load<i32>(row + j) << 2), load<i32>(row + j, 4));
    }
    for (let i = <usize>from << 2; i < <usize>to << 2; i += 4) {
      const topic = load<i32>(topics + i), mark = marks + (<usize>topic << 2);
      store<i32>(out + listed, topic);
      store<i32>(out + listed, load<i32>(counts + i) + load<i32>(mark), 4);
      store<i32>(mark, 0);
      listed += 8;
    }
    for (let j: usize = 0; j < <usize>length << 3; j += 8) {
      const topic = load<i32>(row + j), mark = marks + (<usize>topic << 2);
      if (load<i32>(mark) == 0) continue;
      store<i32>(out + listed, topic);
      store<i32>(out + listed, load<i32>(mark), 4);
      store<i32>(mark, 0);
      listed += 8;
    }
    store<i32>(outRows + w, firstEntry);
    store<i32>(outLengths + w, <i32>(listed >>> 3));
  }
}

/** Writes the rows back to `entries`, without the model's counts. */
export function lda_take_back(
  first: i32, last: i32, starts: usize, topics: usize, counts: usize, rows: usize, lengths: usize,
  entries: usize, lentRows: usize, lentLengths: usize, lentEntries: usize, marks: usize,
): void {
  for (let w = <usize>first << 2; w < <usize>last << 2; w += 4) {
    const from = <usize>load<i32>(starts + w) << 2, to = <usize>load<i32>(starts + w, 4) << 2;
    for (let i = from; i < to; i += 4) {
      store<i32>(marks + (<usize>load<i32>(topics + i) << 2), load<i32>(counts + i));
    }
    const lent = lentEntries + (<usize>load<i32>(lentRows + w) << 3);
    const row = entries + (<usize>load<i32>(rows + w) << 3);
    let listed: usize = 0;
    for (let j: usize = 0; j < <usize>load<i32>(lentLengths + w) << 3; j += 8) {
      const topic = load<i32>(lent + j), n = load<i32>(lent + j, 4) - load<i32>(marks + (<usize>topic << 2));
      if (n == 0) continue;
      store<i32>(row + listed, topic);
      store<i32>(row + listed, n, 4);
      listed += 8;
    }
    for (let i = from; i < to; i += 4) store<i32>(marks + (<usize>load<i32>(topics + i) << 2), 0);
    store<i32>(lengths + w, <i32>(listed >>> 3));
  }
}

/**
 * Draws initial topics from the model for tokens of words [low, high) in documents [first, last). A word unknown to the
 * model gets a uniformly random topic. plan: see medlda/plan.ts. known: m_k, K × i32. Returns the number of tokens.
 */
export function medlda_begin(
  first: i32, last: i32, low: i32, high: i32, stateLow: i32, stateHigh: i32, plan: usize,
  starts: usize, topics: usize, counts: usize, known: usize,
): i32 {
  const fields = changetype<MedldaPlan>(plan);
  const k = <f64>fields.k, bytes = <usize>fields.rowBytes;
  const tokenStarts = fields.starts, words = fields.words;
  const alpha = fields.alpha, vBeta = fields.vBeta;
  let state = (<u64><u32>stateHigh << 32) | <u64><u32>stateLow, assigned = 0;
  for (let d = first; d < last; d++) {
    const documentCounts = fields.counts + <usize>d * bytes;
    const end = load<i32>(tokenStarts + (<usize>d << 2), 4);
    for (let i = load<i32>(tokenStarts + (<usize>d << 2)); i < end; i++) {
      const word = load<i32>(words + (<usize>i << 2));
      if (word < low || word >= high) continue;
      const from = <usize>load<i32>(starts + (<usize>word << 2)) << 2;
      const to = <usize>load<i32>(starts + (<usize>word << 2), 4) << 2;
      let sum: f64 = 0;
      for (let j = from; j < to; j += 4) {
        const at = <usize>load<i32>(topics + j) << 2;
        sum += (<f64>load<i32>(documentCounts + at) + alpha) * <f64>load<i32>(counts + j) / (<f64>load<i32>(known + at) + vBeta);
      }
      state += 0x9e3779b97f4a7c15;
      let x = hashToUniform(state) * (from == to ? k : sum);
      let topic = <i32>x;
      for (let j = from; j < to; j += 4) {
        topic = load<i32>(topics + j);
        const at = <usize>topic << 2;
        x -= (<f64>load<i32>(documentCounts + at) + alpha) * <f64>load<i32>(counts + j) / (<f64>load<i32>(known + at) + vBeta);
        if (x < 0) break;
      }
      const at = <usize>topic << 2;
      const row = fields.table + <usize>word * bytes, totals = fields.totals;
      store<i32>(fields.topics + (<usize>i << 2), topic);
      store<i32>(documentCounts + at, load<i32>(documentCounts + at) + 1);
      store<i32>(row + at, load<i32>(row + at) + 1);
      store<i32>(totals + at, load<i32>(totals + at) + 1);
      assigned++;
    }
  }
  return assigned;
}
