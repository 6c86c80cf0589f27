/** The part of dependency resolution that also runs in a browser. */
export { EffectivePoms } from './effective-poms.ts'
export { isUnknown, rangeOf } from './needs.ts'
