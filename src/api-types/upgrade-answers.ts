/** What an upgrade means for a dependent. The first that applies is its answer. */
export const ANSWERS = [
  'would-break',
  'may-break',
  'already-broken',
  'not-checked',
  'links',
] as const
