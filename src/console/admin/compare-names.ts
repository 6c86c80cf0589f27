/** Compares names in natural order: `n2` before `n10`, `1.9` before `1.10`. */
export const compareNames = new Intl.Collator('en', { numeric: true }).compare
