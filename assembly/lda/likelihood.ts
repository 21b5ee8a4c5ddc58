// Measurements of LDA's counts, in f64. First, the joint log-likelihood (Griffiths and Steyvers 2004, with an α for
// each topic):
//
//   log p(w, z) =  Σ_d [ lnΓ(Σα) − lnΓ(N_d + Σα) + Σ_k lnΓ(n_dk + α_k) − lnΓ(α_k) ]
//               +  Σ_k [ lnΓ(Vβ) − lnΓ(n_k + Vβ) + Σ_w lnΓ(n_kw + β) − lnΓ(β) ]
//
// Second, Minka's fixed point for α and β (2000, "Estimating a Dirichlet distribution", eq. 55). Third, a check that
// no count was lost. document.ts describes the layout of documents, sample.ts the layout of the words' rows.
import { log64 } from '../math';
import { entriesAddress, countEntries, documentLength, nextDocument } from './document';

/** Largest n for which `logGammaDiff` multiplies a (a + 1) … instead of calling lnΓ. The product stays below (100 + 8)^8. */
// @ts-ignore: decorator
@inline
const MAX_DIRECT_TERMS: i32 = 8;

/**
 * lnΓ(x) for x > 0, by Stirling's series. An x below 8 is first shifted up by the recurrence. The absolute error is
 * below 1e-13·(1 + |lnΓ|).
 */
// @ts-ignore: decorator
@inline
function logGamma(x: f64): f64 {
  let product: f64 = 1;
  while (x < 8) {
    product *= x;
    x += 1;
  }
  const i = 1 / x, i2 = i * i;
  const series = i * (1.0 / 12 - i2 * (1.0 / 360 - i2 * (1.0 / 1260 - i2 * (1.0 / 1680 - i2 * (1.0 / 1188 - i2 * (691.0 / 360360))))));
  return (x - 0.5) * log64(x) - x + 0.91893853320467274178 + series - log64(product);
}

/** Digamma ψ(x) for x > 0, by the asymptotic series. An x below 8 is first shifted up by the recurrence. */
// @ts-ignore: decorator
@inline
function digamma(x: f64): f64 {
  let sum: f64 = 0;
  while (x < 8) {
    sum += 1 / x;
    x += 1;
  }
  const i = 1 / x, i2 = i * i;
  const series = i2 * (1.0 / 12 - i2 * (1.0 / 120 - i2 * (1.0 / 252 - i2 * (1.0 / 240 - i2 * (1.0 / 132 - i2 * (691.0 / 32760))))));
  return log64(x) - i * 0.5 - series - sum;
}

/** lnΓ(a + n) − lnΓ(a). */
// @ts-ignore: decorator
@inline
function logGammaDiff(a: f64, n: i32): f64 {
  if (n > MAX_DIRECT_TERMS || a > 100) return logGamma(a + <f64>n) - logGamma(a);
  let product = a;
  for (let i = 1; i < n; i++) product *= a + <f64>i;
  return n == 0 ? 0 : log64(product);
}

/** ψ(a + n) − ψ(a). */
// @ts-ignore: decorator
@inline
function digammaDiff(a: f64, n: i32): f64 {
  if (n > MAX_DIRECT_TERMS) return digamma(a + <f64>n) - digamma(a);
  let sum: f64 = 0;
  for (let i = 0; i < n; i++) sum += 1 / (a + <f64>i);
  return sum;
}

/**
 * For `count` documents starting at `documents`: adds their terms of log p to sums[0] and their number of entries to
 * sums[1] (f64), and n_dk to `totals` (K × i32). alpha: K × f64. Returns 1 if a document's topic counts do not add up
 * to its number of tokens.
 */
export function lda_documents(
  count: i32, k: i32, bits: i32, alphaSum: f64, documents: usize, alpha: usize, totals: usize, sums: usize,
): i32 {
  const mask = (1 << bits) - 1;
  let sum: f64 = 0, entries = 0, broken = 0;
  for (let d = 0; d < count; d++) {
    const n = documentLength(documents), t = countEntries(documents, k), first = entriesAddress(documents);
    let remaining = n;
    for (let j = 0; j < t; j++) {
      const entry = load<u32>(first + (<usize>j << 2)), topicCount = entry >>> bits;
      if (topicCount == 0) continue;
      const topic = <usize>(entry & mask);
      const at = totals + (topic << 2);
      remaining -= topicCount;
      store<i32>(at, load<i32>(at) + topicCount);
      sum += logGammaDiff(load<f64>(alpha + (topic << 3)), topicCount);
      entries++;
    }
    broken |= remaining;
    sum -= logGammaDiff(alphaSum, n);
    documents = nextDocument(documents, k);
  }
  store<f64>(sums, load<f64>(sums) + sum);
  store<f64>(sums, load<f64>(sums, 8) + <f64>entries, 8);
  return broken != 0;
}

/**
 * For words [first, last): adds Σ_k lnΓ(n_kw + β) − lnΓ(β) to sums[0] and the number of entries to sums[1] (f64), and
 * n_kw to `totals` (K × i32). Returns 1 if a word's topic counts do not add up to its count in `counts` (V × i32).
 */
export function lda_words(
  first: i32, last: i32, beta: f64, counts: usize, rows: usize, lengths: usize, entries: usize,
  totals: usize, sums: usize,
): i32 {
  let sum: f64 = 0, entryCount = 0, broken = 0;
  for (let w = <usize>first << 2; w < <usize>last << 2; w += 4) {
    const length = load<i32>(lengths + w);
    let remaining = load<i32>(counts + w), entry = entries + (<usize>load<i32>(rows + w) << 3);
    for (let j = 0; j < length; j++, entry += 8) {
      const at = totals + (<usize>load<i32>(entry) << 2), n = load<i32>(entry, 4);
      remaining -= n;
      store<i32>(at, load<i32>(at) + n);
      sum += logGammaDiff(beta, n);
    }
    entryCount += length;
    broken |= remaining;
  }
  store<f64>(sums, load<f64>(sums) + sum);
  store<f64>(sums, load<f64>(sums, 8) + <f64>entryCount, 8);
  return broken != 0;
}

/** Σ_k lnΓ(Vβ) − lnΓ(n_k + Vβ). */
export function lda_totals(k: i32, vBeta: f64, totals: usize): f64 {
  let sum: f64 = 0;
  for (let i = 0; i < k; i++) sum -= logGammaDiff(vBeta, load<i32>(totals + (<usize>i << 2)));
  return sum;
}

/** Σ lnΓ(a + n) − lnΓ(a) over `count` numbers n (i32). */
export function lda_rises(count: i32, a: f64, counts: usize): f64 {
  let sum: f64 = 0;
  for (let i = 0; i < count; i++) sum += logGammaDiff(a, load<i32>(counts + (<usize>i << 2)));
  return sum;
}

/** Σ lnΓ(a + n) − lnΓ(a) over `count` lengths n = starts[i + 1] − starts[i] (i32). */
export function lda_length_rises(count: i32, a: f64, starts: usize): f64 {
  let sum: f64 = 0;
  for (let i = 0; i < count; i++, starts += 4) sum += logGammaDiff(a, load<i32>(starts, 4) - load<i32>(starts));
  return sum;
}

/**
 * Goes over `count` documents for the fixed point of α. Adds Σ_d ψ(n_dk + α_k) − ψ(α_k) to `slopes` (K × f64), and
 * Σ_d ψ(N_d + Σα) − ψ(Σα) to the f64 after them.
 */
export function lda_document_slopes(
  count: i32, k: i32, bits: i32, alphaSum: f64, documents: usize, alpha: usize, slopes: usize,
): void {
  const mask = (1 << bits) - 1;
  let sum: f64 = 0;
  for (let d = 0; d < count; d++) {
    const t = countEntries(documents, k), first = entriesAddress(documents);
    for (let j = 0; j < t; j++) {
      const entry = load<u32>(first + (<usize>j << 2));
      if (entry == <u32>k) continue;
      const at = <usize>(entry & mask) << 3;
      store<f64>(slopes + at, load<f64>(slopes + at) + digammaDiff(load<f64>(alpha + at), entry >>> bits));
    }
    sum += digammaDiff(alphaSum, documentLength(documents));
    documents = nextDocument(documents, k);
  }
  const end = slopes + (<usize>k << 3);
  store<f64>(end, load<f64>(end) + sum);
}

/** Σ ψ(n_kw + β) − ψ(β) over words [first, last). */
export function lda_word_slopes(
  first: i32, last: i32, beta: f64, rows: usize, lengths: usize, entries: usize,
): f64 {
  let sum: f64 = 0;
  for (let w = <usize>first << 2; w < <usize>last << 2; w += 4) {
    let entry = entries + (<usize>load<i32>(rows + w) << 3);
    for (let j = load<i32>(lengths + w); j > 0; j--, entry += 8) sum += digammaDiff(beta, load<i32>(entry, 4));
  }
  return sum;
}

/** Σ_k ψ(n_k + Vβ) − ψ(Vβ). */
export function lda_total_slopes(k: i32, vBeta: f64, totals: usize): f64 {
  let sum: f64 = 0;
  for (let i = 0; i < k; i++) sum += digammaDiff(vBeta, load<i32>(totals + (<usize>i << 2)));
  return sum;
}

/** One fixed-point step: α_k ← max(least, α_k slopes_k / slopes_K). Writes α in f64 and in f32. Returns Σ α. */
export function lda_alpha(k: i32, least: f64, slopes: usize, alpha: usize, alpha32: usize): f64 {
  const denominator = load<f64>(slopes + (<usize>k << 3));
  let sum: f64 = 0;
  for (let i: usize = 0; i < <usize>k; i++) {
    const value = max(least, load<f64>(alpha + (i << 3)) * load<f64>(slopes + (i << 3)) / denominator);
    store<f64>(alpha + (i << 3), value);
    store<f32>(alpha32 + (i << 2), <f32>value);
    sum += value;
  }
  return sum;
}

/** Writes the changes of K counts (i32) to `gains`. */
export function lda_gain(k: i32, before: usize, after: usize, gains: usize): void {
  for (let at: usize = 0; at < <usize>k << 2; at += 4) {
    store<i32>(gains + at, load<i32>(after + at) - load<i32>(before + at));
  }
}

/**
 * Exports documents as sparse rows, starting at entry `place`. starts[d] is the index of document d's first entry;
 * `topics` and `counts` hold each entry's topic and n_dk. Returns the index after the last entry.
 */
export function lda_export_documents(
  count: i32, k: i32, bits: i32, place: i32, documents: usize, starts: usize, topics: usize, counts: usize,
): i32 {
  const mask = (1 << bits) - 1;
  for (let d = 0; d < count; d++) {
    const t = countEntries(documents, k), first = entriesAddress(documents);
    store<i32>(starts + (<usize>d << 2), place);
    for (let j = 0; j < t; j++) {
      const entry = load<u32>(first + (<usize>j << 2));
      if (entry == <u32>k) continue;
      store<i32>(topics + (<usize>place << 2), entry & mask);
      store<i32>(counts + (<usize>place << 2), entry >>> bits);
      place++;
    }
    documents = nextDocument(documents, k);
  }
  return place;
}

/** Like lda_export_documents, for `count` words. `starts` gets count + 1 numbers. */
export function lda_export_words(
  count: i32, place: i32, rows: usize, lengths: usize, entries: usize, starts: usize, topics: usize,
  counts: usize,
): i32 {
  for (let w: usize = 0; w < <usize>count << 2; w += 4) {
    store<i32>(starts + w, place);
    let entry = entries + (<usize>load<i32>(rows + w) << 3);
    for (let j = load<i32>(lengths + w); j > 0; j--, entry += 8, place++) {
      store<i32>(topics + (<usize>place << 2), load<i32>(entry));
      store<i32>(counts + (<usize>place << 2), load<i32>(entry, 4));
    }
  }
  store<i32>(starts + (<usize>count << 2), place);
  return place;
}
