import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

/** What the page has seen so far. */
export type Seen = {
  /** The words that requests, events and messages have brought. */
  readonly words: readonly string[]
  readonly failures: readonly string[]
  /** How often the connections were opened. */
  readonly streams: number
  readonly sockets: number
  /** When something came last over each of them, and now, by the clock of the page. */
  readonly lastMs: { readonly stream: number; readonly socket: number }
  readonly nowMs: number
}

/**
 * A page for `hello`: it asks all the time, listens to events and a WebSocket, and tells `report` what it sees. Nothing is repeated but what
 * browsers repeat by themselves.
 */
function page(report: string): string {
  return `<!doctype html><title>hello</title><script>
    const words = new Set(), failures = [], lastMs = { stream: 0, socket: 0 }
    let streams = 0, sockets = 0
    const hear = (kind) => ({ data }) => {
      words.add(data.split(' ')[0])
      lastMs[kind] = performance.now()
    }
    const events = new EventSource('events')
    events.onopen = () => streams++
    events.onmessage = hear('stream')
    events.onerror = () => events.readyState === EventSource.CLOSED && failures.push('events end')
    const connect = () => {
      const socket = new WebSocket(new URL('socket', location.href.replace('http', 'ws')))
      socket.onopen = () => sockets++
      socket.onmessage = hear('socket')
      socket.onclose = () => setTimeout(connect, 100)
    }
    connect()
    const ask = async () => {
      try {
        const answer = await fetch('word')
        const word = await answer.text()
        if (answer.ok) words.add(word)
        else failures.push(answer.status + ' ' + word)
      } catch (cause) { failures.push(String(cause)) }
      setTimeout(ask, 100)
    }
    ask()
    const tell = () => {
      const nowMs = performance.now()
      const body = JSON.stringify({ words: [...words], failures, streams, sockets, lastMs, nowMs })
      fetch('${report}', { method: 'POST', mode: 'no-cors', body }).finally(() => setTimeout(tell, 100))
    }
    tell()
  </script>`
}

/** Chromium without a window, on one page. */
export class Browser {
  seen: Seen | undefined
  readonly #reports: Server
  #chromium: ChildProcess | undefined

  private constructor() {
    this.#reports = createServer(async (request, response) => {
      this.seen = JSON.parse(await text(request))
      response.end()
    })
  }

  /** `directory` is for its profile. Call `open` with the address of the page that a program shows at `/page`. */
  static async start(): Promise<Browser> {
    const browser = new Browser()
    browser.#reports.listen(0, '127.0.0.1')
    await once(browser.#reports, 'listening')
    return browser
  }

  get page(): string {
    const { port } = this.#reports.address() as AddressInfo
    return page(`http://127.0.0.1:${port}`)
  }

  open(url: string, directory: string): void {
    const profile = mkdtempSync(join(directory, 'chromium-'))
    // Containers have neither the rights for its sandbox nor much shared memory.
    const flags = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage']
    const offline = [
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ]
    const args = [...flags, ...offline, '--no-first-run', `--user-data-dir=${profile}`, url]
    // Without a debugging port it would take the page's first state and end.
    this.#chromium = spawn('chromium', ['--remote-debugging-port=0', ...args], { stdio: 'ignore' })
  }

  async close(): Promise<void> {
    const chromium = this.#chromium
    if (chromium?.exitCode === null) {
      chromium.kill()
      await once(chromium, 'exit')
    }
    this.#reports.close()
    this.#reports.closeAllConnections()
  }
}
