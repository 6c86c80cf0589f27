/** The calls of moleculer over its TCP transporter: one process has an action, the other one calls it. */
import { type ChildProcess, execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../support/fixture/port.ts'
import { LOAD, type Load, type Loaded } from './calls-site.ts'

const VERSION = '0.15.2'

const PROGRAM = `
const { ServiceBroker } = require('moleculer')
${LOAD}
const [, , nodeID, port, ...urls] = process.argv
const broker = new ServiceBroker({
  nodeID,
  logger: false,
  transporter: { type: 'TCP', options: { udpDiscovery: false, port: Number(port), urls } },
})
if (nodeID === 'stock') {
  broker.createService({
    name: 'stock',
    actions: {
      reserve: {
        params: { item: 'string', count: 'number' },
        handler: async ({ params: { item, count } }) => ({ item, left: 10 - count }),
      },
    },
  })
}
process.on('message', async (load) => {
  process.send(await runLoad((input) => broker.call('stock.reserve', input), load))
})
broker.start().then(() => broker.waitForServices('stock')).then(() => process.send('ready'))
`

export class Moleculer {
  readonly #processes: readonly ChildProcess[]

  private constructor(processes: readonly ChildProcess[]) {
    this.#processes = processes
  }

  /** Installs it below `directory`, and nowhere else. */
  static async start(directory: string): Promise<Moleculer> {
    const main = installed(directory, [`moleculer@${VERSION}`], PROGRAM)
    const [first, second] = [await freePort(), await freePort()]
    const urls = [`tcp://127.0.0.1:${first}/load`, `tcp://127.0.0.1:${second}/stock`]
    const processes = [
      ['load', first],
      ['stock', second],
    ].map(([name, port]) => fork(main, [`${name}`, `${port}`, ...urls], { detached: true }))
    await Promise.all(processes.map((each) => once(each, 'message')))
    return new Moleculer(processes)
  }

  get pids(): readonly number[] {
    return this.#processes.map(({ pid }) => pid as number)
  }

  async run(load: Load): Promise<Loaded> {
    const [caller] = this.#processes as [ChildProcess]
    caller.send(load)
    const [loaded] = await once(caller, 'message')
    return loaded
  }

  async close(): Promise<void> {
    for (const each of this.#processes) each.kill()
  }
}

/** Installs packages in `directory`, which comes to be, beside a program that may use them; returns its path. */
export function installed(directory: string, packages: readonly string[], program: string): string {
  const main = join(directory, 'main.cjs')
  mkdirSync(directory)
  writeFileSync(join(directory, 'package.json'), '{"private":true}')
  writeFileSync(main, program)
  execFileSync('npm', ['install', '--silent', ...packages], { cwd: directory })
  return main
}
