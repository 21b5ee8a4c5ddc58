// What a job has to release, so that it can take one resource after another, and end in one `finally`:
//
//     const exits = new ExitStack();
//     try { const host = await openHost(exits, options); … }
//     catch (thrown) { throw exits.fail(thrown); }
//     finally { await exits.close(); }
//
// Unlike the disposers of `AsyncDisposableStack`, an exit learns whether the job has failed: a host is then not reused.

type Failure = { readonly thrown: unknown };

/** An exit that throws replaces the job's result or error, as a `finally` does. */
type Exit = (failure: Failure | undefined) => unknown;

export class ExitStack {
  readonly #exits: Exit[] = [];
  #failure: Failure | undefined;

  defer(exit: Exit): void {
    this.#exits.push(exit);
  }

  /** Records the job's error for the exits, and returns it. */
  fail(thrown: unknown): unknown {
    this.#failure = { thrown };
    return thrown;
  }

  /** Runs every exit, the latest first. @throws the error of the last exit that has thrown */
  async close(): Promise<void> {
    const own = this.#failure;
    for (const exit of this.#exits.splice(0).reverse()) {
      try {
        await exit(this.#failure);
      } catch (thrown) {
        this.fail(thrown);
      }
    }
    if (this.#failure !== own) throw this.#failure!.thrown;
  }
}

/** Runs `body` at once, and then its exits. */
export async function withExitStack<T>(body: (exits: ExitStack) => Promise<T>): Promise<T> {
  const exits = new ExitStack();
  try {
    return await body(exits);
  } catch (thrown) {
    throw exits.fail(thrown);
  } finally {
    await exits.close();
  }
}
