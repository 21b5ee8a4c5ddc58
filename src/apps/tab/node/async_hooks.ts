// Browsers cannot follow a context through promises.
import { isPromise } from '../../../base/built-ins.ts';

/** A store lasts until the promise of its function settles. Where two overlap, code after an `await` gets the later one. */
export class AsyncLocalStorage<Store> {
  readonly #pending: { readonly store: Store }[] = [];
  #running: { readonly store: Store } | undefined;

  getStore(): Store | undefined {
    return (this.#running ?? this.#pending.at(-1))?.store;
  }

  run<Args extends unknown[], T>(store: Store, body: (...args: Args) => T, ...args: Args): T {
    const outer = this.#running;
    const entry = (this.#running = { store });
    try {
      const result = body(...args);
      if (isPromise(result)) {
        const remove = () => this.#pending.splice(this.#pending.indexOf(entry), 1);
        this.#pending.push(entry);
        result.then(remove, remove);
      }
      return result;
    } finally {
      this.#running = outer;
    }
  }
}
