// Axis scales: map values to fractions of the axis length, and choose the ticks.

type Tick = { readonly place: number; readonly text: string };

export type Scale = {
  readonly from: number;
  readonly to: number;
  /** 0 at the beginning of the axis, 1 at its end; values beyond are clamped. */
  place(value: number): number;
  readonly ticks: readonly Tick[];
  readonly isLogarithmic?: true;
};

type Domain = {
  readonly from: number;
  readonly to: number;
  /** Maximum number of ticks. */
  readonly ticks?: number;
  /** Allowed steps between ticks, in ascending order: 1, 2 or 5 times a power of ten by default. */
  readonly steps?: readonly number[];
  readonly text?: (value: number) => string;
};

const within = (share: number) => Math.min(1, Math.max(0, share));

const tickText = (value: number) =>
  value.toLocaleString('en-US', { maximumFractionDigits: 6 }).replace('-', '−');

/** Steps of 1, 2 or 5 times a power of ten. */
function stepOf(length: number, ticks: number): number {
  const least = length / ticks;
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5, 10].map((times) => times * power).find((step) => step >= least * 0.999) ?? least;
}

/** Linear axis from the last step at or before `from` to the first at or beyond `to`. */
export function linear({ from, to, ticks = 5, steps = [], text = tickText }: Domain): Scale {
  // If all values are equal, the axis still needs a nonzero length.
  const length = to > from ? to - from : Math.abs(to) || 1;
  const step = steps.find((one) => one >= (length / ticks) * 0.999) ?? stepOf(length, ticks);
  const low = Math.floor(from / step + 1e-6);
  const high = Math.max(low + 1, Math.ceil(to / step - 1e-6));
  const place = (value: number) => within((value / step - low) / (high - low));
  const values = Array.from({ length: high - low + 1 }, (_, i) => {
    return Number(((low + i) * step).toPrecision(12));
  });
  const named = values.map((value) => ({ place: place(value), text: text(value) }));
  return { from: low * step, to: high * step, place, ticks: named };
}

/** Ticks at powers of ten. A wide range skips some powers; a narrow one adds 2 and 5 times each power. */
function decades(low: number, high: number): readonly number[] {
  const times = high - low < 2.5 ? [1, 2, 5] : [1];
  const every = Math.max(1, Math.ceil((high - low) / 8));
  const first = Math.floor(low);
  const count = Math.floor((Math.ceil(high) - first) / every) + 1;
  return Array.from({ length: count }, (_, i) => first + i * every).flatMap((power) =>
    times.map((factor) => Number((factor * 10 ** power).toPrecision(6))),
  );
}

/** `at`: the values of the ticks. */
export function logarithmic({ from, to, text = tickText }: Domain, at?: readonly number[]): Scale {
  const [low, high] = [Math.log10(from), Math.log10(to)];
  const place = (value: number) => within((Math.log10(value) - low) / (high - low || 1));
  const values = (at ?? decades(low, high)).filter((value) => {
    return value >= from * 0.999 && value <= to * 1.001;
  });
  const ticks = values.map((value) => ({ place: place(value), text: text(value) }));
  return { from, to, place, ticks, isLogarithmic: true };
}
