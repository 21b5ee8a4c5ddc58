export type SidebarGroup = {
  readonly text?: string;
  readonly items: readonly { readonly text: string; readonly link: string }[];
};

export type SitePlan = {
  /** The Markdown of each page, by its path in the site. */
  readonly pages: ReadonlyMap<string, string>;
  /** Files and folders that are published as they are. */
  readonly files: readonly string[];
  /** The top bar, and a sidebar for each prefix of a path. */
  readonly navigation: {
    readonly nav: readonly object[];
    readonly sidebar: Readonly<Record<string, readonly SidebarGroup[]>>;
  };
  /** The Markdown that the search indexes, for the pages where that is not their own. */
  readonly searchTexts: Readonly<Record<string, string>>;
  /** Dead links and colliding pages. */
  readonly problems: readonly string[];
};

export function planSite(root: string): SitePlan;
