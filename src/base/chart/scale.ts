// Axis scales: map values to fractions of the axis length, and choose the ticks.

type Tick = { readonly position: number; readonly text: string };

export type Scale = {
  readonly from: number;
  readonly to: number;
  /** 0 at the beginning of the axis, 1 at its end; values beyond are clamped. */
  toFraction(value: number): number;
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

const clampFraction = (fraction: number) => Math.min(1, Math.max(0, fraction));

const formatTick = (value: number) =>
  value.toLocaleString('en-US', { maximumFractionDigits: 6 }).replace('-', '−');

/** Steps of 1, 2 or 5 times a power of ten. */
function chooseTickStep(length: number, ticks: number): number {
  const minStep = length / ticks;
  const power = 10 ** Math.floor(Math.log10(minStep));
  return (
    [1, 2, 5, 10].map((times) => times * power).find((step) => step >= minStep * 0.999) ?? minStep
  );
}

/** Linear axis from the last step at or before `from` to the first at or beyond `to`. */
export function linearScale({ from, to, ticks = 5, steps = [], text = formatTick }: Domain): Scale {
  // If all values are equal, the axis still needs a nonzero length.
  const length = to > from ? to - from : Math.abs(to) || 1;
  const step =
    steps.find((one) => one >= (length / ticks) * 0.999) ?? chooseTickStep(length, ticks);
  const low = Math.floor(from / step + 1e-6);
  const high = Math.max(low + 1, Math.ceil(to / step - 1e-6));
  const toFraction = (value: number) => clampFraction((value / step - low) / (high - low));
  const values = Array.from({ length: high - low + 1 }, (_, i) => {
    return Number(((low + i) * step).toPrecision(12));
  });
  const labelled = values.map((value) => ({ position: toFraction(value), text: text(value) }));
  return { from: low * step, to: high * step, toFraction, ticks: labelled };
}

/** Ticks at powers of ten. A wide range skips some powers; a narrow one adds 2 and 5 times each power. */
function decadeTicks(low: number, high: number): readonly number[] {
  const times = high - low < 2.5 ? [1, 2, 5] : [1];
  const every = Math.max(1, Math.ceil((high - low) / 8));
  const first = Math.floor(low);
  const count = Math.floor((Math.ceil(high) - first) / every) + 1;
  return Array.from({ length: count }, (_, i) => first + i * every).flatMap((power) =>
    times.map((factor) => Number((factor * 10 ** power).toPrecision(6))),
  );
}

export function logScale(
  { from, to, text = formatTick }: Domain,
  tickValues?: readonly number[],
): Scale {
  const [low, high] = [Math.log10(from), Math.log10(to)];
  const toFraction = (value: number) =>
    clampFraction((Math.log10(value) - low) / (high - low || 1));
  const values = (tickValues ?? decadeTicks(low, high)).filter((value) => {
    return value >= from * 0.999 && value <= to * 1.001;
  });
  const ticks = values.map((value) => ({ position: toFraction(value), text: text(value) }));
  return { from, to, toFraction, ticks, isLogarithmic: true };
}
