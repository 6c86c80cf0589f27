const WINDOW_MS = 15_000

/** The JIT compiler works in stages: the rate of Nexus can stay flat for a minute, and then double. */
const STEADY_WINDOWS = 6
const GAIN_MIN = 1.05

/** Five to ten minutes. On two cores, Nexus needs about four minutes to reach its full rate. */
const WINDOWS_MIN = 20
const WINDOWS_MAX = 40

/** Runs the load until its rate has stopped rising, and prints the rate of each window. */
export async function warmUntilSteady(load: { run(durationMs: number): Promise<number> }) {
  const rates: number[] = []
  while (!isSteady(rates)) {
    if (rates.length === WINDOWS_MAX) throw new Error(`the rate still rises: ${rates.join(', ')}`)
    const startMs = performance.now()
    const count = await load.run(WINDOW_MS)
    rates.push(Math.round((1_000 * count) / (performance.now() - startMs)))
  }
  console.log(`  rates during the warm-up, every ${WINDOW_MS / 1_000} s: ${rates.join(', ')}`)
}

function isSteady(rates: readonly number[]): boolean {
  const earlierBest = Math.max(0, ...rates.slice(0, -STEADY_WINDOWS))
  return rates.length >= WINDOWS_MIN && Math.max(...rates) <= earlierBest * GAIN_MIN
}
