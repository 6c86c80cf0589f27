import type { ComponentType } from 'preact'
import type { Session } from './api/session.ts'

/** Props of a page. Path parameters are decoded, and a missing optional parameter is empty. */
export type PageProps<Name extends string = never> = {
  readonly params: Readonly<Record<Name, string>>
}

export type PageRoute = {
  /**
   * Path pattern relative to `/console`, such as `/applications/:name/:tab?`. `*?` captures the
   * remaining path as the parameter `rest`.
   */
  readonly path: string
  /** Imports the page component. Its code is downloaded on the first visit. */
  readonly load: () => Promise<ComponentType<PageProps<string>>>
  /**
   * Reports whether the session may view the page. If not, the link is hidden, and the page is
   * replaced by the sign-in form or, for a signed-in user, by a "Not allowed" page.
   */
  readonly isAllowed: (session: Session) => boolean
}
