type Callback = (error: Error | null, bytes: Buffer) => void;

/** Needed for the rating counts that are saved with a matrix factorization model. */
export function deflate(bytes: Uint8Array, callback: Callback): void {
  const packed = new Blob([Uint8Array.from(bytes)]).stream();
  const compressed = packed.pipeThrough(new CompressionStream('deflate'));
  new Response(compressed).arrayBuffer().then(
    (all) => callback(null, Buffer.from(all)),
    (error: Error) => callback(error, Buffer.alloc(0)),
  );
}
