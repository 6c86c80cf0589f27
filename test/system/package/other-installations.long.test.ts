/** A second packaged machine that joins, a manual installation of 0.6.0, and the .rpm. */
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ROOT, VERSION } from '../../../scripts/packages.ts'
import {
  PREVIOUS_RELEASE,
  releasedFile,
  unpackReleasedProgram,
} from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Network } from '../hosts/network.ts'
import type { SystemdMachine } from './machine.ts'
import { NEXT_VERSION, testPackage } from './packages.ts'
import {
  ASK_APPLICATION,
  LIST_PROCESSES,
  machineForSuite,
  readSettings,
  runApplication,
  runningVersion,
  SUITE,
} from './steps.ts'

const DEPLOY = `echo stored >notes.txt
  aether deploy notes.txt --group com.acme --artifact notes --version 1`
const HOLDS_DATA = /\/var\/lib\/aether .*aether cluster init/s
const RESOLVE = 'aether resolve com.acme:notes:txt:1 -o -'

describe('two packaged machines', SUITE, () => {
  let directory = ''
  let network: Network
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'aether-network-'))
    network = new Network(directory)
    return network.start(['a', 'b'], {})
  })
  afterAll(async () => {
    await network.close()
    rmSync(directory, { recursive: true })
  })
  const [a, b] = ['a', 'b'].map((hostname) =>
    machineForSuite(() => ({ hostname, networkOf: network.machine(hostname).pid })),
  ) as [() => SystemdMachine, () => SystemdMachine]
  let joinCommand = ''

  test('the first machine creates a cluster from its data', async () => {
    const deb = await testPackage('deb')
    await Promise.all([a().install(deb), b().install(deb)])
    await a().run(DEPLOY)
    const output = await a().run(`aether cluster init --advertise ${network.machine('a').address}`)
    await a().run(/systemctl .*/.exec(output)![0])
    joinCommand = await a().run('aether cluster invite 2>/dev/null')
  })

  test('a node that has stored an artifact cannot join, and keeps running', async () => {
    await b().run(DEPLOY)
    const pid = await b().nodePid()
    expect(await b().try(joinCommand)).toMatchObject({
      code: 1,
      output: expect.stringMatching(HOLDS_DATA),
    })
    expect(await b().nodePid()).toBe(pid)
  })

  test('a stopped node stays stopped after a failed join', async () => {
    await b().run('systemctl stop aether')
    expect((await b().try(joinCommand)).output).toMatch(HOLDS_DATA)
    expect(await b().nodePid()).toBe(0)
  })

  test('an unused node joins while it runs, and root needs no token there', async () => {
    await b().run('rm -r /var/lib/aether; systemctl start aether; aether token create early')
    expect(await b().run(joinCommand)).toMatch(/\/var\/lib\/aether\/before-join-/)
    await b().run('systemctl start aether')
    await b().until('aether cluster status --check')
    expect(await b().run(RESOLVE)).toBe('stored')
    expect(readSettings(b())).not.toContain('admin_token_file')
  })

  test("root's token is valid on its own node only", async () => {
    const { token } = JSON.parse(await b().run('cat /run/aether/access.json'))
    const curl = `curl -s -o /dev/null -w '%{http_code}' -u :${token} 127.0.0.1:8080/api/v1/tokens`
    expect([await a().run(curl), await b().run(curl)]).toEqual(['401', '200'])
  })

  test('an upgrade restarts no member, and one rolling restart switches both', async () => {
    const next = await testPackage('nextDeb')
    const versions = () => Promise.all([runningVersion(a()), runningVersion(b())])
    await Promise.all([a().install(next), b().install(next)])
    expect(await versions()).toEqual([VERSION, VERSION])
    await b().run('aether cluster rolling-restart')
    expect(await versions()).toEqual([NEXT_VERSION, NEXT_VERSION])
  })
})

describe('a manual installation with the unit of 0.6.0', SUITE, () => {
  const home = '/opt/aether/lib/node_modules/aether'
  const machine = machineForSuite(() => ({
    mounts: { '/opt/node_modules': join(ROOT, 'node_modules') },
  }))
  let token = ''
  let applicationPid = ''
  let printedSteps: string[] = []

  test('keeps running untouched when the package is installed', async () => {
    mkdirSync(dirname(machine().path(home)), { recursive: true })
    cpSync(unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory()), machine().path(home), {
      recursive: true,
    })
    copyFileSync(
      releasedFile('0.6.0', 'aether.service'),
      machine().path(`${home}/deploy/aether.service`),
    )
    copyFileSync(process.execPath, machine().path('/usr/local/bin/node'))
    await machine().run(`apt-get install -y libatomic1
      mkdir /opt/aether/bin
      ln -s ../lib/node_modules/aether/bin/aether.mjs /opt/aether/bin/aether
      useradd --system --create-home aether
      cp ${home}/deploy/aether.service /etc/systemd/system/
      systemctl enable --now aether`)
    const printToken = 'sudo -iu aether sh /opt/aether/bin/aether token show-admin 2>/dev/null'
    await machine().until(printToken)
    token = await machine().run(printToken)
    const aether = `AETHER_TOKEN=${token} sh /opt/aether/bin/aether`
    applicationPid = await runApplication(machine(), aether)
    const pid = await machine().nodePid()

    const output = await machine().install(await testPackage('deb'))
    printedSteps = output.match(/^ {4}sudo .*/gm) ?? []
    expect(printedSteps).toHaveLength(3)
    expect(await machine().nodePid()).toBe(pid)
    expect(await machine().run('ls /etc/aether')).toBe('')
  })

  test('switches to the package with its data, tokens and applications', async () => {
    await machine().run(printedSteps.join('\n'))
    expect(await runningVersion(machine())).toBe(VERSION)
    expect(await machine().run(`AETHER_TOKEN=${token} aether whoami`)).toContain('admin')
    await machine().until(ASK_APPLICATION)
    expect(await machine().run(ASK_APPLICATION)).toBe(applicationPid)
    await machine().run('aether infra upgrade')
  })

  test('needs nothing of the old installation after a reboot', async () => {
    await machine().run('rm -r /usr/local/bin/node /opt/aether')
    await machine().reboot()
    await machine().until(ASK_APPLICATION)
    expect(await machine().run('aether versions com.acme:hello')).toContain('1')
  })
})

describe("the .rpm, with Debian's rpm", SUITE, () => {
  const machine = machineForSuite(() => ({ mounts: { '/opt/host': '/usr' } }))
  const libraries = 'LD_LIBRARY_PATH=$(dirname /opt/host/lib/*/librpm.so.? | head -1)'
  const rpm = (args: string) =>
    machine().run(`${libraries} RPM_CONFIGDIR=/opt/host/lib/rpm /opt/host/bin/rpm ${args}`)

  /** The database of rpm knows none of Debian's packages, so it cannot check dependencies. */
  async function install(name: 'rpm' | 'nextRpm'): Promise<string> {
    copyFileSync(await testPackage(name), machine().path('/root/aether.rpm'))
    return rpm('--upgrade --nodeps --force-debian aether.rpm')
  }

  test('installs a running node that requires tokens', async () => {
    await machine().run('apt-get install -y libatomic1')
    expect(await install('rpm')).toContain('sudo aether console')
    expect(await rpm('--query --requires aether')).toMatch(/^libatomic\.so\.1\(\)\(64bit\)$/m)
    expect(await rpm('--verify --nodeps aether')).toBe('')
    expect(await machine().run('curl -si 127.0.0.1:8080/repository/releases/')).toContain(' 401 ')
    await machine().run(DEPLOY)
  })

  test('owns no directory that belongs to the system', async () => {
    const paths = (await rpm('--query --list aether')).split('\n')
    expect(paths.filter((path) => !path.includes('aether'))).toEqual([])
  })

  test('upgrades the running node', async () => {
    expect(await install('nextRpm')).toContain('sudo aether doctor')
    expect(await runningVersion(machine())).toBe(NEXT_VERSION)
    expect(await machine().run(`systemctl is-enabled aether; ${RESOLVE}`)).toBe('enabled\nstored')
  })

  test('stops the node at a removal, and keeps the data', async () => {
    expect(await rpm('--erase --force-debian aether')).toContain('/var/lib/aether')
    expect(await machine().run(LIST_PROCESSES)).toBe('')
    expect(await machine().run('find /usr /etc/systemd -name "aether*"')).toBe('')
    expect(readFileSync(machine().path('/etc/aether/encryption.key'), 'utf8')).toHaveLength(65)
  })
})
