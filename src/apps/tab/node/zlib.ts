// Needed for the rating counts that are saved with a matrix factorization model.
type Callback = (error: Error | null, bytes: Buffer) => void;

function transform(
  bytes: Uint8Array,
  stream: CompressionStream | DecompressionStream,
  callback: Callback,
): void {
  const output = new Blob([Uint8Array.from(bytes)]).stream().pipeThrough(stream);
  new Response(output).arrayBuffer().then(
    (all) => callback(null, Buffer.from(all)),
    (error: Error) => callback(error, Buffer.alloc(0)),
  );
}

export function deflate(bytes: Uint8Array, callback: Callback): void {
  transform(bytes, new CompressionStream('deflate'), callback);
}

/** Needs no output limit: a browser loads no saved models, so the bytes come from `deflate`. */
export function inflate(bytes: Uint8Array, _options: object, callback: Callback): void {
  transform(bytes, new DecompressionStream('deflate'), callback);
}
