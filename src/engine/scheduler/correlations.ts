// Cache of pairwise correlations for the dependency filter. Nearly all are weak and take one bit each; only strong ones
// are stored as numbers.
//
//   slot   0   1   2  …            known   a bit for each pair of slots
//   of     x7  x0  x31 …           strong  by slot: the slots it is strongly correlated with
//
// Variables share a fixed number of slots, so memory does not depend on the number of variables. A new variable evicts
// the least recently used one, along with its correlations.
//
// Only new variables cost time: moments are needed between the new variables of a list and all of its variables. If two
// cached variables have no cached correlation, one of them counts as new.
//
//            new      known
//   new    │ moments  moments │
//   known  │    ·     known   │
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';

/** A copy of the cache. */
export type CorrelationsState = {
  /** The variable of each slot in use, and these slots from the least recently used on. */
  readonly variables: Int32Array;
  readonly order: Int32Array;
  readonly norms: Float64Array;
  readonly known: Uint32Array;
  /** Triples: two slots, and their correlation. */
  readonly strong: Float64Array;
};

/** The pairwise correlations that a schedule knows, and the threshold of its filter. */
export type Correlations = {
  /** Correlation below which a pair may be updated at the same time. */
  readonly threshold: number;
  /**
   * Caches correlations from the Gram matrix of the variables in `list`: gram[i·n + j] = Σ x_i x_j. Only the first
   * `newOf(list)` rows are read. Centred columns give Pearson's correlation, others the cosine. A column of zeros is
   * correlated with no other.
   */
  note(list: Int32Array, gram: ArrayLike<number>): void;
  /** Correlation of a pair: 0 if weaker than the threshold, undefined if unknown. */
  between(j: number, k: number): number | undefined;
  /**
   * Checks the last `count` variables of `list` against all others in it. Returns the variables of the pairs whose
   * correlation is unknown, new variables first. Marks all of `list` as recently used, which delays their eviction.
   */
  unknown(list: readonly number[], count: number): Int32Array;
  /** Number of new variables at the start of `list`. Every unknown pair contains one of them. */
  newOf(list: Int32Array): number;
  /** Forgets all correlations. Needed when the weights behind the moments change. */
  clear(): void;
  /** A copy of all that is known. A schedule's `save` includes it. */
  save(): CorrelationsState;
  /** Returns to what `save` has copied. */
  restore(state: CorrelationsState): void;
  readonly slots: number;
  /** Number of known pairs that are strongly correlated. */
  readonly strong: number;
};

/** With this many slots, the `known` bitmap takes 2 MiB. */
const slotsDefault = 4096;

/** Maps variables to slots. When all slots are taken, the least recently used one is evicted. */
function createSlotCache(slots: number, onEvict: (slot: number) => void) {
  const slotByVariable = new Map<number, number>();
  const variables = new Int32Array(slots);
  // A circular linked list of slots, least recently used first; the last cell is its head. (A Map is ordered too, but
  // finding its first entry scans past all deleted ones.)
  const [previous, next] = [new Int32Array(slots + 1), new Int32Array(slots + 1)];
  const join = (a: number, b: number) => {
    next[a] = b;
    previous[b] = a;
  };
  const clear = () => {
    slotByVariable.clear();
    join(slots, slots);
  };
  clear();
  const append = (slot: number) => {
    join(previous[slots]!, slot);
    join(slot, slots);
  };
  const use = (variable: number): number | undefined => {
    const slot = slotByVariable.get(variable);
    if (slot === undefined) return undefined;
    join(previous[slot]!, next[slot]!);
    append(slot);
    return slot;
  };
  return {
    clear,
    get: (variable: number) => slotByVariable.get(variable),
    /** The slot of a variable, if it has one; marks it as used last. */
    use,
    save() {
      const order = new Int32Array(slotByVariable.size);
      for (let i = 0, slot = slots; i < order.length; i++) order[i] = slot = next[slot]!;
      return { variables: variables.slice(0, order.length), order };
    },
    restore(state: CorrelationsState): void {
      clear();
      variables.set(state.variables);
      state.variables.forEach((variable, slot) => slotByVariable.set(variable, slot));
      state.order.forEach(append);
    },
    claim(variable: number): number {
      const existing = use(variable);
      if (existing !== undefined) return existing;
      let slot = slotByVariable.size;
      if (slot === slots) {
        slot = next[slots]!;
        slotByVariable.delete(variables[slot]!);
        onEvict(slot);
        join(previous[slot]!, next[slot]!);
      }
      slotByVariable.set(variable, slot);
      variables[slot] = variable;
      append(slot);
      return slot;
    },
  };
}

/** Pairs of slots: which are known, and the correlations of the strong ones. */
function createPairs(slots: number, threshold: number) {
  const words = Math.ceil(slots / 32);
  const known = new Uint32Array(slots * words);
  const strong = Array.from({ length: slots }, () => new Map<number, number>());
  let count = 0;

  const bit = (a: number, b: number) =>
    ((known[a * words + (b >>> 5)] ?? 0) & (1 << (b & 31))) !== 0;
  return {
    // Evicting a variable clears only its own row, so a pair is known only if both rows have the bit.
    isKnown: (a: number, b: number) => bit(a, b) && bit(b, a),
    /** Correlation of a known pair. */
    correlation: (a: number, b: number) => strong[a]!.get(b) ?? 0,
    strong: () => count,
    forget(slot: number): void {
      known.fill(0, slot * words, (slot + 1) * words);
      for (const other of strong[slot]!.keys()) strong[other]!.delete(slot);
      count -= strong[slot]!.size;
      strong[slot]!.clear();
    },
    enter(a: number, b: number, correlation: number): void {
      known[a * words + (b >>> 5)]! |= 1 << (b & 31);
      known[b * words + (a >>> 5)]! |= 1 << (a & 31);
      const isStrong = Math.abs(correlation) >= threshold;
      // Nearly all pairs are weak, and end here.
      if (!isStrong && strong[a]!.size === 0) return;
      if (isStrong !== strong[a]!.has(b)) count += isStrong ? 1 : -1;
      if (isStrong) {
        strong[a]!.set(b, correlation);
        strong[b]!.set(a, correlation);
      } else {
        strong[a]!.delete(b);
        strong[b]!.delete(a);
      }
    },
    clear(): void {
      known.fill(0);
      for (const partners of strong) partners.clear();
      count = 0;
    },
    save: (used: number) => ({
      known: known.slice(0, used * words),
      strong: Float64Array.from(
        strong.flatMap((partners, a) => [...partners].flatMap((pair) => [a, ...pair])),
      ),
    }),
    restore({ known: bits, strong: triples }: CorrelationsState): void {
      this.clear();
      known.set(bits);
      for (let i = 0; i < triples.length; i += 3)
        strong[triples[i]!]!.set(triples[i + 1]!, triples[i + 2]!);
      count = triples.length / 6;
    },
  };
}

/**
 * `listSlots` holds each variable's slot, or −1 if it has no slot. Checks the last `count` variables against all others,
 * and returns the indices of the variables in pairs with an unknown correlation, new variables first.
 */
function findUnknown(
  listSlots: readonly number[],
  count: number,
  isKnown: (a: number, b: number) => boolean,
): readonly number[] {
  const isNew = listSlots.map((slot) => slot < 0);
  const missing = new Uint8Array(listSlots.length);
  for (let i = listSlots.length - count; i < listSlots.length; i++) {
    const slot = listSlots[i]!;
    for (let k = 0; k < i; k++) {
      const other = listSlots[k]!;
      if (slot >= 0 && other >= 0 && isKnown(slot, other)) continue;
      missing[i] = missing[k] = 1;
      if (!isNew[k]) isNew[i] = true;
    }
  }
  const all = [...listSlots.keys()].filter((i) => missing[i] === 1);
  return [...all.filter((i) => isNew[i]), ...all.filter((i) => !isNew[i])];
}

/** Length of the shortest prefix of `listSlots` that has a variable of every unknown pair. */
function countNew(
  listSlots: readonly number[],
  isKnown: (a: number, b: number) => boolean,
): number {
  for (let i = listSlots.length - 1; i >= 0; i--) {
    const slot = listSlots[i]!;
    if (slot < 0) return i + 1;
    for (let k = i + 1; k < listSlots.length; k++) {
      if (!isKnown(slot, listSlots[k]!)) return i + 1;
    }
  }
  return 0;
}

function checkMoments(
  gram: ArrayLike<number>,
  { n, rows, slots }: Readonly<Record<'n' | 'rows' | 'slots', number>>,
): void {
  if (n > slots) {
    const rule = `correlations: at most ${slots} variables at a time, got ${n}`;
    throw new SystemError('ERR_LIMIT', `${rule}: create them with more slots`);
  }
  if (gram.length < rows * n) {
    const rule = `correlations: note needs ${rows} rows of ${n} moments`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${gram.length} moments`);
  }
}

/** Creates the cache of pairwise correlations that a schedule uses as its dependency filter. */
export function createCorrelations(options: {
  readonly threshold: number;
  readonly slots?: number;
}): Correlations {
  const { threshold, slots = slotsDefault } = options;
  assert(threshold > 0 && slots > 1, 'a threshold above 0, and room for pairs');
  const pairs = createPairs(slots, threshold);
  /** √(Σ x²), by slot. */
  const norms = new Float64Array(slots);
  const slotCache = createSlotCache(slots, pairs.forget);
  const { isKnown } = pairs;
  const newOf = (list: Int32Array) =>
    countNew(
      Array.from(list, (variable) => slotCache.get(variable) ?? -1),
      isKnown,
    );

  return {
    threshold,
    slots,
    get strong() {
      return pairs.strong();
    },
    note(list, gram) {
      const n = list.length;
      if (n === 0) return;
      const rows = newOf(list);
      checkMoments(gram, { n, rows, slots });
      // Variables that have a slot keep it.
      list.forEach(slotCache.use);
      const listSlots = Array.from(list, slotCache.claim);
      for (let i = 0; i < rows; i++) norms[listSlots[i]!] = Math.sqrt(gram[i * n + i]!);
      for (let i = 0; i < rows; i++) {
        for (let j = i + 1; j < n; j++) {
          const scale = norms[listSlots[i]!]! * norms[listSlots[j]!]!;
          pairs.enter(listSlots[i]!, listSlots[j]!, scale > 0 ? gram[i * n + j]! / scale : 0);
        }
      }
    },
    between(j, k) {
      const a = slotCache.get(j);
      const b = slotCache.get(k);
      if (a === undefined || b === undefined || !isKnown(a, b)) return undefined;
      return pairs.correlation(a, b);
    },
    unknown(list, count) {
      const listSlots = list.map((variable) => slotCache.use(variable) ?? -1);
      return Int32Array.from(findUnknown(listSlots, count, isKnown), (i) => list[i]!);
    },
    newOf,
    clear() {
      pairs.clear();
      slotCache.clear();
    },
    save() {
      const cached = slotCache.save();
      const used = cached.order.length;
      return { ...cached, ...pairs.save(used), norms: norms.slice(0, used) };
    },
    restore(state) {
      slotCache.restore(state);
      pairs.restore(state);
      norms.set(state.norms);
    },
  };
}
