/**
 * The lifecycle of a slice on one node, as a sans-IO state machine. The caller does the work of
 * each transitional state and reports the outcome.
 *
 * The platform sets the command states (LOAD, ACTIVATE, DEACTIVATE), and the node reports the
 * others. A state ending in -ING is transitional and has a time limit. FAILED is final.
 */
export type SliceState =
  | 'LOAD'
  | 'LOADING'
  | 'LOADED'
  | 'ACTIVATE'
  | 'ACTIVATING'
  | 'ACTIVE'
  | 'DEACTIVATE'
  | 'DEACTIVATING'
  | 'FAILED'

export type LifecycleInput = 'begin' | 'done' | 'failed' | 'activate' | 'deactivate'

/**
 * Time limits of the transitional states. Loading may read a large jar, activating opens the
 * service's stores, and deactivating drains requests.
 */
const LIMITS_MS: Readonly<Partial<Record<SliceState, number>>> = {
  LOADING: 120_000,
  ACTIVATING: 60_000,
  DEACTIVATING: 30_000,
}

const TRANSITIONS: Readonly<
  Record<SliceState, Readonly<Partial<Record<LifecycleInput, SliceState>>>>
> = {
  LOAD: { begin: 'LOADING' },
  LOADING: { done: 'LOADED', failed: 'FAILED' },
  LOADED: { activate: 'ACTIVATE' },
  ACTIVATE: { begin: 'ACTIVATING' },
  ACTIVATING: { done: 'ACTIVE', failed: 'FAILED' },
  ACTIVE: { deactivate: 'DEACTIVATE' },
  DEACTIVATE: { begin: 'DEACTIVATING' },
  DEACTIVATING: { done: 'LOADED', failed: 'FAILED' },
  FAILED: {},
}

/** Returns the next state, or undefined if the input is not valid in this state. */
export function step(state: SliceState, input: LifecycleInput): SliceState | undefined {
  return TRANSITIONS[state][input]
}

/** Returns the time limit of a transitional state, or undefined for other states. */
export function limitMsOf(state: SliceState): number | undefined {
  return LIMITS_MS[state]
}
