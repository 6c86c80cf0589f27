import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { freePort } from '../support/fixture/port.ts'

/** Runs `npm run dev` on this checkout, and resolves when its sample is ready. */
export async function startSample() {
  const args = [join(import.meta.dirname, 'main.ts'), '--port', `${await freePort(2)}`]
  const child = spawn(process.execPath, args)
  const exited = once(child, 'close')
  const ready = Promise.withResolvers<void>()
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (text) => {
      output += text
      if (output.includes('\nWatching')) ready.resolve()
    })
  }
  void exited.then(() => ready.reject(new Error(output)))
  await ready.promise
  const [, url, token] = /AETHER_SERVER=(\S+) AETHER_TOKEN=(\S+)/.exec(output)
  const stop = async () => {
    child.kill()
    await exited
  }
  return { url, token, output, stop }
}
