// A kernel module as text: deflated, in base64, for memory that is not shared. build/bundles/tab-kernels.mjs makes it.
declare module '*?packed' {
  export const text: string;
}
