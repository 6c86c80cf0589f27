import { Agent, get } from 'node:http'
import { type Contender, untilQuiet } from './server.ts'

const CONNECTIONS = 8
const WINDOWS_MAX = 20

/** A JVM's rate rises in steps, so a single window without a gain proves little. */
const STEADY_WINDOWS = 3
const GAIN_MIN = 1.05

/** Requests the files repeatedly until the server's rate stops rising, and describes the result. */
export async function warmUp(
  server: Contender,
  paths: readonly string[],
  windowMs: number,
): Promise<string> {
  const urls = paths.map((path) => `${server.origin}/repository/public/${path}`)
  const startMs = performance.now()
  let best = 0
  let steady = 0
  for (let window = 0; window < WINDOWS_MAX && steady < STEADY_WINDOWS; window++) {
    const rate = await measureRate(urls, windowMs)
    steady = rate < best * GAIN_MIN ? steady + 1 : 0
    best = Math.max(best, rate)
  }
  const seconds = Math.round((performance.now() - startMs) / 1_000)
  await untilQuiet(server)
  const state = steady === STEADY_WINDOWS ? 'had stopped rising' : 'was still rising'
  return `After ${seconds} s of warm-up, the request rate of ${server.name} ${state}.`
}

/** Counts whole passes only, so that every window has the same mix of file sizes. */
async function measureRate(urls: readonly string[], windowMs: number): Promise<number> {
  const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS })
  const startMs = performance.now()
  let passes = 0
  try {
    do {
      await Promise.all(urls.map((url) => download(url, agent)))
      passes += 1
    } while (performance.now() - startMs < windowMs)
  } finally {
    agent.destroy()
  }
  return passes / (performance.now() - startMs)
}

function download(url: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    get(url, { agent }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${url} returned ${response.statusCode}`))
      response.on('error', reject).on('end', resolve).resume()
    }).on('error', reject)
  })
}
