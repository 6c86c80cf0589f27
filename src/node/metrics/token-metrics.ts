import { setTimeout as sleep } from 'node:timers/promises'
import { Gauge, type Registry } from 'prom-client'
import type { ExpiringToken } from '../../api-types/tokens.ts'

/** Finding the tokens reads all users, so frequent scrapes share one result. */
const REFRESH_MS = 60_000

/** A scrape must succeed without a quorum, and then reports the previous result. */
const WAIT_MS = 500

/** Registers the expiry of tokens. Every node reports all of them. */
export function registerTokenMetrics(
  registry: Registry,
  find: () => Promise<readonly ExpiringToken[] | undefined>,
): void {
  let tokens: readonly ExpiringToken[] = []
  let dueMs = 0
  const refresh = async () => {
    dueMs = performance.now() + REFRESH_MS
    tokens = (await find().catch(() => undefined)) ?? tokens
  }
  new Gauge({
    name: 'aether_token_expiry_timestamp_seconds',
    help: 'Expiry time of a token in use that expires within 14 days. A personal token has a user.',
    labelNames: ['token', 'user'],
    registers: [registry],
    async collect() {
      if (performance.now() >= dueMs) {
        await Promise.race([refresh(), sleep(WAIT_MS, undefined, { ref: false })])
      }
      this.reset()
      for (const { name, user = '', expiresMs } of tokens) {
        this.set({ token: name, user }, expiresMs / 1_000)
      }
    },
  })
}
