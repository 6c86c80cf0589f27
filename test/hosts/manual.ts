/** Runs the manual's procedures on a test bed whose nodes are installed with the systemd unit. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NODES, PORTS, PUBLIC_URL, type TestBed, until } from './bed.ts'
import { DOMAIN } from './network.ts'

const DOCS = join(import.meta.dirname, '../../docs')

export class Operator {
  readonly #bed: TestBed
  #invitation = ''

  constructor(bed: TestBed) {
    this.#bed = bed
  }

  /** Installs the program, and the unit on the nodes. All mounts are private to their machine. */
  async install(): Promise<void> {
    const { directory, network } = this.#bed
    for (const name of [...NODES, 'client']) {
      await network.machine(name).administer(`
        mkdir bin mnt
        echo '#!/bin/sh\nexec ${directory}/node ${directory}/program/bin/aether.mjs "$@"' >bin/aether
        echo '#!/bin/sh\ncat /var/lib/systemd/journal' >bin/journalctl
        cp ${directory}/program/test/hosts/systemctl.sh bin/systemctl
        chmod 755 bin/*
        mount --bind mnt /mnt`)
    }
    for (const machine of NODES.map((name) => network.machine(name))) {
      await machine.administer(`
        echo aether:x:${machine.uid}:${machine.uid}::/nonexistent:/bin/false >>etc/passwd
        mkdir -p root/etc/systemd/system root/etc/aether root/lib/systemd root/opt/aether
        cp etc/* root/etc
        cp aether.toml root/etc/aether
        cp ${directory}/program/deploy/aether.service root/etc/systemd/system
        cp -r bin root/opt/aether
        mount --bind root/lib /var/lib
        mount --bind root/opt /opt
        mount --bind root/etc /etc`)
    }
  }

  /** Runs the first block of commands below a heading, each on the machine that a comment names. */
  async follow(page: string, heading: string): Promise<void> {
    const [, section] = readFileSync(join(DOCS, page), 'utf8').split(`# ${heading}\n`)
    const [, block] = /```sh\n([^`]*)\n```/.exec(section!)!
    let machine = ''
    for (const line of block!.split('\n')) {
      const [, place] = /^# On (\w+)/.exec(line) ?? []
      if (place === undefined) await this.type(machine, line)
      else machine = NODES.includes(place) ? place : 'client'
    }
  }

  /** Types a line as root. Like a person, pastes invitations and tokens, and waits for a start. */
  async type(name: string, line: string): Promise<string> {
    const bed = this.#bed
    const login = `export AETHER_SERVER=${PUBLIC_URL} AETHER_TOKEN=${bed.token}`
    if (name === 'client') await this.#untilReady(PUBLIC_URL)
    const output = await bed.network.machine(name).administer(`
      export PATH=$PWD/bin:$PATH NODE_EXTRA_CA_CERTS=${bed.authority}
      ${name === 'client' ? login : 'cd /'}
      ${line.replace(/\S+…/, this.#invitation)}`)
    if (line === 'aether cluster invite') this.#invitation = output.trim().split(' ').at(-1)!
    if (line.startsWith('systemctl start')) {
      await this.#untilReady(`https://${name}.${DOMAIN}:${PORTS.node}`)
    }
    if (line.startsWith('journalctl')) {
      const token = () =>
        this.journalOf(name)
          .match(/aether_[\w-]{20,}/g)
          ?.at(-1)
      await until(() => (token() && token() !== bed.token ? undefined : 'no new token'))
      bed.token = token()!
    }
    return output
  }

  journalOf(name: string): string {
    const path = join(this.#bed.directory, name, 'root/lib/systemd/journal')
    return readFileSync(path, { encoding: 'utf8', flag: 'a+' })
  }

  /** Kills the node and empties its disk. Resolves when the unit has restarted it, and it waits. */
  async loseDisk(name: string): Promise<void> {
    const { length } = this.journalOf(name)
    await this.type(name, 'systemctl kill aether; mv /var/lib/aether "$(mktemp -d -p /var/lib)"')
    const isWaiting = () => this.journalOf(name).includes('belongs to no cluster', length)
    await until(() => (isWaiting() ? undefined : `${name} does not wait`))
  }

  #untilReady(origin: string): Promise<void> {
    return until(async () => (await this.#bed.curl([`${origin}/health/ready`])).stderr || undefined)
  }
}
