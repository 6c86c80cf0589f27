/** Runs the manual's procedures on a test bed whose nodes are installed from the package. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { SystemdMachine } from '../package/machine.ts'
import { testPackage } from '../package/packages.ts'
import { manualBlocks, readSettings } from '../package/steps.ts'
import { NODES, PORTS, PUBLIC_URL, type TestBed, until } from './bed.ts'
import { DOMAIN } from './network.ts'

const TLS_FILE = '/etc/aether/tls.pem'

export class Operator {
  readonly #bed: TestBed
  readonly #machines = new Map<string, SystemdMachine>()
  #invitation = ''

  constructor(bed: TestBed) {
    this.#bed = bed
  }

  /** Boots systemd in the network of each node, and installs the package and the bed's settings. */
  async install(): Promise<void> {
    const { directory, client } = this.#bed
    await client.administer(`
      mkdir bin mnt
      echo '#!/bin/sh\nexec ${directory}/node ${directory}/program/bin/aether.mjs "$@"' >bin/aether
      chmod 755 bin/aether
      mount --bind mnt /mnt`)
    const deb = await testPackage('deb')
    for (const name of NODES) await this.#installNode(name, deb)
    this.#bed.token = await this.#machine(NODES[0]!).run('cat /etc/aether/admin.token')
  }

  /** Runs the first block of commands below a heading, each on the machine that a comment names. */
  async follow(page: string, heading: string): Promise<void> {
    const [block] = manualBlocks(page, heading, 'sh')
    let machine = ''
    for (const line of block!.trim().split('\n')) {
      const [, place] = /^# On (\w+)/.exec(line) ?? []
      if (place === undefined) await this.type(machine, line)
      else machine = NODES.includes(place) ? place : 'client'
    }
  }

  /** Types a line as root. Like a person, pastes invitations and tokens, and waits for a start. */
  async type(name: string, line: string): Promise<string> {
    const bed = this.#bed
    const command = line.replace(/\S+…/, this.#invitation)
    const output = await (name === 'client'
      ? this.#runOnClient(command)
      : this.#machine(name).run(command))
    if (line === 'aether cluster invite') this.#invitation = output.trim().split(' ').at(-1)!
    if (/^systemctl (re)?start/.test(line)) {
      await this.#untilReady(`https://${name}.${DOMAIN}:${PORTS.node}`)
    }
    if (line.startsWith('aether token create')) bed.token = /aether_\S+/.exec(output)![0]
    return output
  }

  journalOf(name: string): Promise<string> {
    return this.#machine(name).journal()
  }

  /** Kills the node and empties its disk. Resolves when the unit has restarted it, and it waits. */
  async loseDisk(name: string): Promise<void> {
    const machine = this.#machine(name)
    const invocation = '$(systemctl show --property InvocationID --value aether)'
    const killed = await machine.run(`echo ${invocation}
      systemctl kill --signal=KILL aether
      mv /var/lib/aether "$(mktemp -d -p /var/lib)"`)
    await machine.until(`test ${invocation} != ${killed}
      journalctl --output cat _SYSTEMD_INVOCATION_ID=${invocation} | grep 'aether cluster invite'`)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#machines.values()].map((machine) => machine.close()))
  }

  async #installNode(name: string, deb: string): Promise<void> {
    const { directory, pid } = this.#bed.network.machine(name)
    const read = (path: string) => readFileSync(join(directory, path), 'utf8')
    const machine = new SystemdMachine({ hostname: name, networkOf: pid })
    this.#machines.set(name, machine)
    await machine.start()
    machine.write('/etc/hosts', read('etc/hosts'))
    await machine.install(deb)
    const settings = read('aether.toml').replaceAll(join(directory, 'tls.pem'), TLS_FILE)
    machine.write(TLS_FILE, read('tls.pem'))
    machine.write('/etc/aether/aether.toml', readSettings(machine) + settings)
  }

  #machine(name: string): SystemdMachine {
    return this.#machines.get(name)!
  }

  async #runOnClient(command: string): Promise<string> {
    const { client, authority, token } = this.#bed
    await this.#untilReady(PUBLIC_URL)
    return client.administer(`
      export PATH=$PWD/bin:$PATH NODE_EXTRA_CA_CERTS=${authority}
      export AETHER_SERVER=${PUBLIC_URL} AETHER_TOKEN=${token}
      ${command}`)
  }

  #untilReady(origin: string): Promise<void> {
    return until(async () => (await this.#bed.curl([`${origin}/health/ready`])).stderr || undefined)
  }
}
