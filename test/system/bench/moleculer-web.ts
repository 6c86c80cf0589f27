/** The gateway of moleculer in front of an action in another process, over its TCP transporter. */
import { freePort } from '../../support/fixture/port.ts'
import { type Place, started } from './contenders.ts'
import { installed } from './moleculer.ts'
import { LOAD_CORE, PinnedProcess, SERVER_CORE } from './process.ts'

const PACKAGES = ['moleculer@0.15.2', 'moleculer-web@0.11.0']

const PROGRAM = `
const { ServiceBroker } = require('moleculer')
const [, , nodeID, port, httpPort, ...urls] = process.argv
const broker = new ServiceBroker({
  nodeID,
  logger: false,
  transporter: { type: 'TCP', options: { udpDiscovery: false, port: Number(port), urls } },
})
if (nodeID === 'web') {
  broker.createService({
    name: 'web',
    actions: {
      get(context) {
        context.meta.$responseType = 'text/plain'
        return 'ok'
      },
    },
  })
} else {
  broker.createService({
    mixins: [require('moleculer-web')],
    settings: {
      ip: '127.0.0.1',
      port: Number(httpPort),
      logRequest: false,
      logResponse: false,
      routes: [{ path: '/shop', aliases: { 'GET /': 'web.get' }, mappingPolicy: 'restrict' }],
    },
  })
}
broker.start()
`

/** Installs it below `directory`, and nowhere else. */
export async function startMoleculerWeb(directory: string): Promise<Place> {
  const main = installed(directory, PACKAGES, PROGRAM)
  const [first, second, port] = [await freePort(), await freePort(), await freePort()]
  const command = (name: string, at: number) => [
    ...[process.execPath, main, name, `${at}`, `${port}`],
    ...[`tcp://127.0.0.1:${first}/gateway`, `tcp://127.0.0.1:${second}/web`],
  ]
  void new PinnedProcess(command('web', second), { core: LOAD_CORE })
  return started('moleculer-web', command('gateway', first), port, SERVER_CORE)
}
