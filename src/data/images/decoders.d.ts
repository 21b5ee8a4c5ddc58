// Types of the packages that decode images: their own types are missing, or are for browsers.
declare module '@jsquash/jpeg/codec/dec/mozjpeg_dec.js' {
  type Pixels = { readonly width: number; readonly height: number; readonly data: Uint8Array };
  type Codec = { decode(bytes: Uint8Array, ...turnAsExifSays: readonly boolean[]): Pixels | null };
  function open(options: {
    readonly noInitialRun: true;
    readonly printErr: (text: string) => void;
    readonly instantiateWasm: (
      imports: { a: object },
      use: (instance: WebAssembly.Instance) => void,
    ) => object;
  }): Promise<Codec>;
  export { open as default };
}

declare module '@jsquash/webp/codec/dec/webp_dec.js' {
  import open from '@jsquash/jpeg/codec/dec/mozjpeg_dec.js';
  export { open as default };
}

/** The bytes of the WebAssembly modules, which the build bundles. */
declare module '@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm' {
  const bytes: Uint8Array;
  export { bytes as default };
}

declare module '@jsquash/webp/codec/dec/webp_dec.wasm' {
  const bytes: Uint8Array;
  export { bytes as default };
}
