// VitePress's default theme, with the system's fonts.
import { inBrowser, onContentUpdated, useRouter } from 'vitepress';
import DefaultTheme from 'vitepress/theme-without-fonts';
import './style.css';

/** api.html#kmeans, an address in the one-file reference, names a link in the index: this follows it. */
function followExport(router) {
  const link = document.getElementById(location.hash.slice(1));
  if (!link?.matches('a.export')) return;
  history.replaceState({}, '', link.href);
  void router.go();
}

export default {
  extends: DefaultTheme,
  setup() {
    if (!inBrowser) return;
    const router = useRouter();
    onContentUpdated(() => followExport(router));
    addEventListener('hashchange', () => followExport(router));
  },
};
