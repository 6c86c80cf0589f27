import type { PageRoute } from '../page-route.ts'

/** The pages of administrators, in the order of the navigation. */
export const ADMIN_ROUTES: readonly PageRoute[] = []
