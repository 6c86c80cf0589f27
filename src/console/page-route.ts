import type { ComponentType } from 'preact'
import type { Session } from './api/session.ts'
import type { IconName } from './components/icon.tsx'

/** The parameters of the path are decoded. An optional one that is absent is empty. */
export type PageProps<Name extends string = never> = {
  readonly params: Readonly<Record<Name, string>>
}

export type PageRoute = {
  /** Below `/console`, such as `/applications/:name/:tab?`. `*?` takes the rest, as `rest`. */
  readonly path: string
  /** Imports the page, whose code is fetched with its first visit. */
  readonly load: () => Promise<ComponentType<PageProps<string>>>
  /** Others are asked to sign in, and do not see the link. */
  readonly isAllowed: (session: Session) => boolean
  /** Its entry in the navigation, which stays marked on the pages below `href`. */
  readonly link?: {
    readonly section: string
    readonly label: string
    readonly href: string
    readonly icon: IconName
  }
}
