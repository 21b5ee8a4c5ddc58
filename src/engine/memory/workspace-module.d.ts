// The build bundles a WebAssembly module as its bytes.
declare module '*/distances.release.wasm' {
  const bytes: Uint8Array<ArrayBuffer>;
  export { bytes as default };
}
