// A `?page` import gives a page's script or style sheet as a string. build/bundles/page-text.mjs bundles and minifies it.
declare module '*?page' {
  export const text: string;
}
