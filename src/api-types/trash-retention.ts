/** How long deleted files can be restored: long enough to notice a mistake after a holiday. */
export const TRASH_DAYS = 14
