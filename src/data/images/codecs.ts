// The image decoder packages. They are built into a separate file that is loaded on demand (build/bundles/node.mjs).
export { default as openJpeg } from '@jsquash/jpeg/codec/dec/mozjpeg_dec.js';
export { default as jpegModule } from '@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm';
export { default as openWebp } from '@jsquash/webp/codec/dec/webp_dec.js';
export { default as webpModule } from '@jsquash/webp/codec/dec/webp_dec.wasm';
