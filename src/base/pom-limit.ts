/**
 * Size limit for parsing. A larger POM is still stored and served. The POMs of the largest
 * platforms are about 1 MiB.
 */
export const POM_BYTES_MAX = 2 * 1_024 * 1_024
