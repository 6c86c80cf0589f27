/** An application that doubles as a task, and a server that witnesses each start of a task. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect } from 'vitest'

/** As a task, its arguments are steps: `exit=3`, `lines=1000`, `width=80`, or `wait` for a release. */
export const programOf = (version) => `
  const { env } = process
  if (env.AETHER_TASK) {
    process.on('SIGTERM', () => process.exit(0))
    const args = process.argv.slice(2)
    console.log(JSON.stringify({ version: '${version}', args, password: env.PASSWORD, data: env.DATA_DIR, redis: 'REDIS_URL' in env }))
    console.error('a warning')
    await fetch(env.WITNESS + '/' + env.AETHER_TASK + (args.includes('wait') ? '?wait' : ''))
    const valueOf = (name) => Number(args.find((it) => it.startsWith(name + '='))?.split('=')[1] ?? 0)
    const lines = Array.from({ length: valueOf('lines') }, (_, line) => 'line ' + line + '\\n')
    const write = (text) => new Promise((resolve) => process.stdout.write(text, resolve))
    await write(lines.join('') + 'done')
    // In pieces, since a wide line in one string would take the task to its memory limit.
    for (let rest = valueOf('width'); rest > 0; rest -= 65536) await write(' '.repeat(Math.min(rest, 65536)))
    process.exit(valueOf('exit'))
  }
  export default () => new Response('${version}')`

export class Witness {
  /** The id of each task that has started. */
  starts = []
  #waiting = []
  #server = createServer(({ url }, response) => {
    const [id, query] = url.slice(1).split('?')
    this.starts.push(id)
    if (query === 'wait') this.#waiting.push({ id, response })
    else response.end()
  })

  async listen() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    this.#server.unref()
    return `http://127.0.0.1:${this.#server.address().port}`
  }

  /** Resolves with the next task that is waiting, and a function that lets it continue. */
  async next() {
    await expect.poll(() => this.#waiting.length, { timeout: 60_000 }).toBeGreaterThan(0)
    const { id, response } = this.#waiting.shift()
    return { id, release: () => response.end(), isAlive: () => !response.destroyed }
  }

  expectNoRepeats() {
    expect(this.starts).toEqual([...new Set(this.starts)])
  }
}
