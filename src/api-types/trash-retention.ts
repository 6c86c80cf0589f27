/** How long deleted files can be restored: long enough to notice a mistake after a holiday. */
export const TRASH_DAYS = 14

/** The same for the builds that the hourly limit removes, since that limit exists to free space. */
export const BUILD_TRASH_HOURS = 24
