type Callback<T> = (error: Error | null, value: T) => void;

/** Turns a function that takes a Node-style callback into one that returns a promise. */
export const promisify =
  <A extends readonly unknown[], T>(call: (...args: [...A, Callback<T>]) => void) =>
  (...args: A): Promise<T> =>
    new Promise((resolve, reject) => {
      call(...args, (error, value) => {
        if (error === null) resolve(value);
        else reject(error);
      });
    });
