/** The kinds of breaking changes, in the order in which they are listed. */
export const BREAK_KINDS = [
  'removed',
  'less-visible',
  'descriptor-changed',
  'supertype-removed',
  'now-static',
  'no-longer-static',
  'now-final',
  'now-sealed',
  'now-abstract',
  'now-interface',
  'now-class',
  'must-be-implemented',
] as const
export type BreakKind = (typeof BREAK_KINDS)[number]
