// The warning about a model whose training a signal or the deadline has stopped. Whatever opens a saved model gives it.

/** The warning for the model with this card, which the user knows as `name`; undefined if the model is finished. */
export function describeEarlyStop(
  name: string,
  { training }: { readonly training?: Readonly<Record<string, unknown>> | undefined },
): string | undefined {
  const { stoppedEarly, nIter } = training ?? {};
  if (typeof stoppedEarly !== 'string') return undefined;
  const cause = stoppedEarly === 'deadline' ? 'its deadline' : stoppedEarly;
  const when = typeof nIter === 'number' ? `, after iteration ${nIter}` : '';
  return `${name} is unfinished: its training was stopped early by ${cause}${when}`;
}
