type Answer = (error: Error | null, bytes: Buffer) => void;

/** Needed for the rating counts that are saved with a matrix factorization model. */
export function deflate(bytes: Uint8Array, answer: Answer): void {
  const packed = new Blob([Uint8Array.from(bytes)]).stream();
  const through = packed.pipeThrough(new CompressionStream('deflate'));
  new Response(through).arrayBuffer().then(
    (all) => answer(null, Buffer.from(all)),
    (error: Error) => answer(error, Buffer.alloc(0)),
  );
}
