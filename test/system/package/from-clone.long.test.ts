/**
 * The install page, on a bare system that has only what the page asks for: Node and a clone.
 * @module-tag full-size
 */
import { once } from 'node:events'
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { stripVTControlCharacters } from 'node:util'
import { describe, expect, test } from 'vitest'
import {
  copyTrackedFiles,
  installNode,
  OLDEST_NODE,
  registryVariables,
} from '../../support/fixture/fresh-machine.ts'
import { type SystemdMachine, USER } from './machine.ts'
import { machineForSuite, manualBlocks, SUITE } from './steps.ts'

/** The files with which this system reaches its package sources. */
const NETWORK_FILES = [
  '/etc/resolv.conf',
  '/etc/apt/sources.list',
  '/etc/apt/sources.list.d/debian.sources',
  '/etc/apt/sources.list.d/ubuntu.sources',
  '/usr/local/share/ca-certificates',
]

/** Debian 12 has no JDK 25. */
const RELEASE = readFileSync('/etc/os-release', 'utf8').includes('bookworm') ? 'trixie' : undefined

describe('a bare system with a clone', SUITE, () => {
  const machine = machineForSuite(() => ({ networkOf: process.pid, release: RELEASE }))

  test("the install page's commands lead to a first mvn deploy", async () => {
    // The machine shares this system's network, where no other server may get the deploy.
    const listener = createServer().listen(8080, '127.0.0.1')
    await once(listener, 'listening')
    listener.close()

    const variables = await connect(machine())
    const options = { recursive: true, verbatimSymlinks: true }
    cpSync(await installNode(OLDEST_NODE), machine().path('/usr/local'), options)
    cpSync(await copyTrackedFiles(), machine().path(`/home/${USER}/aether`), options)
    await machine().run(`chown -R ${USER}: /home/${USER}`)
    // Unlike a real system, the test's has no manual pages, whose folder the JDK's package needs.
    await machine().run('mkdir -p /usr/share/man/man1')
    machine().write('/etc/apt/apt.conf.d/yes', 'APT::Get::Assume-Yes "true";\n')

    const [build, install] = manualBlocks('operate/install.md', 'Install and run', 'sh')
    const commands = `${build}${install}`.replace(/^mvn /m, 'cd examples/hello\n$&')
    const output = await machine().run(`${variables}\ncd aether\n${commands}`, USER)
    expect(stripVTControlCharacters(output)).toMatch(/Uploaded to aether.*hello.*\.jar/)
    expect(await machine().run('aether search hello')).toContain('SNAPSHOT')
  })
})

/** Lets the machine reach this system's package sources. Returns the shell lines that npm needs. */
async function connect(machine: SystemdMachine): Promise<string> {
  const variables = await registryVariables()
  for (const path of [...NETWORK_FILES, variables['NODE_EXTRA_CA_CERTS'] ?? '']) {
    if (existsSync(path)) cpSync(path, machine.path(path), { recursive: true, dereference: true })
  }
  if (RELEASE !== undefined) {
    await machine.run(
      `find /etc/apt/sources.list* -type f -exec sed -i s/bookworm/${RELEASE}/g {} +`,
    )
  }
  machine.write('/etc/hosts', `${readFileSync('/etc/hosts')}\n127.0.1.1 machine\n`)
  return Object.entries(variables)
    .map(([name, value]) => `export ${name}='${value}'`)
    .join('\n')
}
