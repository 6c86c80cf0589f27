/** A real node that has been filling for three weeks, by a clock that runs behind and catches up. */
import { randomBytes } from 'node:crypto'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const DAYS = 21
const DAY_MS = 86_400_000

/** Makes `Date.now` lag by the milliseconds in the file beside it. */
const CLOCK = `
  import { readFileSync } from 'node:fs'

  const read = () => Number(readFileSync(new URL('lag', import.meta.url)))
  const { now } = Date
  let lagMs = read()
  setInterval(() => (lagMs = read()), 20).unref()
  Date.now = () => now() - lagMs`

export class FillingNode {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
    writeFileSync(join(directory, 'clock.mjs'), CLOCK)
    this.#setLag(DAYS)
  }

  /** The variables with which the node must be started. */
  get env() {
    return { NODE_OPTIONS: `--import ${join(this.#directory, 'clock.mjs')}` }
  }

  /** Each day a few builds deploy some times `unitBytes`, and the node measures its space. */
  async fill({ url, token }, unitBytes: number): Promise<void> {
    const send = async (method, path, body) => {
      const type = method === 'POST' && { 'Content-Type': 'application/json' }
      const headers = { Authorization: `Bearer ${token}`, ...type }
      const response = await fetch(url + path, { method, headers, body })
      if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
      return response
    }
    const call = async (method, input = {}) =>
      (await send('POST', `/api/v1/services/artifact-repo/${method}`, JSON.stringify(input))).json()
    const put = (path, units) => send('PUT', `/repository/${path}`, randomBytes(units * unitBytes))
    await call('add-repository', { name: 'builds', type: 'cache', size: '10GB' })
    for (let day = 1; day <= DAYS; day++) {
      this.#setLag(DAYS - day)
      await sleep(50)
      const build = `2.0-20250101.000000-${day}`
      if (day % 7 < 5) {
        await put(`snapshots/com/acme/shop/2.0-SNAPSHOT/shop-${build}.zip`, 8)
        await put(`snapshots/com/acme/billing/2.0-SNAPSHOT/billing-${build}.zip`, 3)
        await put(`builds/${randomBytes(16).toString('hex')}`, 2)
      }
      if (day % 3 === 1) await put(`releases/com/acme/shop/1.${day}/shop-1.${day}.zip`, 8)
      if (day === 15) await call('delete', { target: 'com.acme:shop:1.1' })
      while ((await call('space')).isIndexing) await sleep(100)
    }
  }

  #setLag(days: number): void {
    const path = join(this.#directory, 'lag')
    writeFileSync(`${path}.next`, `${days * DAY_MS}`)
    renameSync(`${path}.next`, path)
  }
}
