// Tells the saved hyperparameters of a loaded model from those that its caller has changed since. A loaded model has some
// options under several names, so in `{ ...model.getParams(), alpha: 2 }` the saved `lambda` would compete with the new `alpha`.
type Params = Readonly<Record<string, unknown>>;

/** Spreading an object copies this key, whereas `Object.keys` and JSON skip it. Its value is a key of `savedValues`. */
const savedKey = Symbol('saved');
type Marked = { readonly [savedKey]?: object };

const savedValues = new WeakMap<object, Params>();

/** A copy of `params` that remembers their values, as do its own copies. */
export function markAsSaved(params: Params): Params {
  const mark = {};
  savedValues.set(mark, params);
  return { ...params, [savedKey]: mark };
}

/** An object with only the mark of `params`, if they have one. */
export const copySavedMark = ({ [savedKey]: mark }: Marked): object =>
  mark === undefined ? {} : { [savedKey]: mark };

/** The entries that differ from the saved ones. Undefined unless `params` come from a loaded model. */
export function findChanges(params: (Params & Marked) | null): Params | undefined {
  const saved = savedValues.get(params?.[savedKey] ?? {});
  if (saved === undefined) return undefined;
  const changes = Object.entries(params!).filter(([name, value]) => !Object.is(value, saved[name]));
  return Object.fromEntries(changes);
}
