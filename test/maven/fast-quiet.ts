import { POLL_MS } from '../../src/maven/write/deploy/replacement-wait.ts'

const PRELOAD = `globalThis.setTimeout = new Proxy(setTimeout, {
  apply: (set, _, [run, ms, ...rest]) => set(run, ms === ${POLL_MS} ? 1 : ms, ...rest),
})`

/**
 * A Node flag for nodes whose tests repeat deploys. It fires the timers of `ReplacementWait` at
 * once, so that a replacement makes all its decisions without taking ten seconds.
 */
export const FAST_QUIET = `--import=data:text/javascript;base64,${btoa(PRELOAD)}`
