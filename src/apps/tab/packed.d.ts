// A kernel module as text: deflated, in base64, for memory that is not shared. build/tab.mjs makes it while bundling.
declare module '*?packed' {
  export const text: string;
}
