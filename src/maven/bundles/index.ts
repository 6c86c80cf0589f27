/** Bundles for closed networks: what sites need, filling parts, and taking them in. */
export { Mirror, mirrorMethods } from './mirror.ts'
