/**
 * The life of a server that is installed from the .deb, on a bare system with a real systemd.
 * @module-tag full-size
 */
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { VERSION } from '../../../scripts/packages.ts'
import { issueCertificate } from '../../support/fixture/certificate.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { GROUP, Maven } from '../clients/maven.ts'
import { USER } from './machine.ts'
import { NEXT_VERSION, testPackage } from './packages.ts'
import {
  ASK_APPLICATION,
  LIST_PROCESSES,
  machineForSuite,
  manualBlocks,
  readSettings,
  runApplication,
  runningVersion,
  SETUP_MS,
  SUITE,
} from './steps.ts'

const PAGE = 'operate/install.md'
const RESOLVE = `sudo aether resolve ${GROUP}:first:pom:1.0-SNAPSHOT -o -`

describe('the .deb on a bare system', SUITE, () => {
  const machine = machineForSuite()
  let deb = ''
  let applicationPid = ''

  beforeAll(async () => {
    deb = await testPackage('deb')
  }, SETUP_MS)

  test('at most five commands of the manual lead to a first mvn deploy', async () => {
    const [, block] = manualBlocks(PAGE, 'Install and run', 'sh')
    const commands = block!.trim().split('\n')
    expect(commands.length).toBeLessThanOrEqual(5)
    copyFileSync(deb, machine().path(`/home/${USER}/${basename(deb)}`))
    machine().write('/etc/apt/apt.conf.d/yes', 'APT::Get::Assume-Yes "true";\n')
    // The machine has no package source for Maven, so this system's Maven runs in its network.
    const script = commands.slice(0, -1).join('\n').replace('.deb maven', '.deb')
    const output = await machine().run(script, USER)
    expect(output).toContain('sudo aether console')
    expect(await machine().run('sudo aether console', USER)).toContain('/console/sign-in/link#')

    const directory = temporaryDirectory()
    const settings = machine().path(`/home/${USER}/.m2/settings.xml`)
    const mvn = `#!/bin/sh\nexec ${machine().networkPrefix.join(' ')} mvn -s ${settings} "$@"\n`
    writeFileSync(join(directory, 'mvn'), mvn, { mode: 0o755 })
    expect(await new Maven(directory, '').fetchPlugins()).toMatchObject({ code: 0 })
    const maven = new Maven(temporaryDirectory(), 'http://127.0.0.1:1', join(directory, 'mvn'))
    const pom = maven.pom({ artifactId: 'first', version: '1.0-SNAPSHOT' })
    const [, ...args] = commands.at(-1)!.split(' ')
    const deployed = await maven.mvn(maven.project({ 'pom.xml': pom }), args)
    expect(deployed.code, deployed.output).toBe(0)
    expect(await machine().run(RESOLVE, USER)).toContain('<artifactId>first</artifactId>')
  })

  test('the new node listens on loopback, requires tokens and keeps its secrets', async () => {
    const status = "curl -s -o /dev/null -w '%{http_code}'"
    const url = '127.0.0.1:8080/repository/snapshots/'
    expect(await machine().run(`${status} ${url}`)).toBe('401')
    const token = await machine().run('cat /etc/aether/admin.token')
    expect(await machine().run(`${status} -u :${token} ${url}`)).toBe('200')
    expect(await machine().journal()).not.toContain(token)
    expect((await machine().try('curl -sS 127.0.0.2:8080')).output).toContain('Failed to connect')
    expect(await machine().run('aether start --check --json')).toMatch(/"encryptionKeys":\["/)
    const files = '/etc/aether/admin.token /etc/aether/encryption.key /run/aether/access.json'
    expect(await machine().run(`for it in ${files}; do test -r $it || echo no; done`, USER)).toBe(
      'no\nno\nno',
    )
    expect((await machine().try('aether token list', USER)).code).not.toBe(0)
  })

  test('bash completes commands', async () => {
    const script = '. /usr/share/bash-completion/completions/aether; complete -p aether'
    expect(await machine().run(`bash -c '${script}'`, USER)).toContain('aether')
  })

  test('TLS on port 443 and a scheduled backup work as the manual says', async () => {
    const { cert, key } = issueCertificate('repo.example.com')
    machine().write(`/home/${USER}/fullchain.pem`, cert)
    machine().write(`/home/${USER}/privkey.pem`, key)
    const [copy, restart, addHook] = manualBlocks(PAGE, 'Serve other machines', 'sh')
    const [tls] = manualBlocks(PAGE, 'Serve other machines', 'toml')
    machine().write('/etc/aether/aether.toml', `${tls}${readSettings(machine())}`)
    await machine().run(`${copy}${restart}`, USER)

    const curl = 'curl -fsS --cacert fullchain.pem --resolve repo.example.com:443:127.0.0.1'
    await machine().run(`${curl} https://repo.example.com/health/ready`, USER)
    await machine().run(addHook, USER)
    const live = '/etc/letsencrypt/live/repo.example.com'
    const renewed = issueCertificate('repo.example.com')
    machine().write(`${live}/fullchain.pem`, renewed.cert)
    machine().write(`${live}/privkey.pem`, renewed.key)
    const servingPid = await machine().nodePid()
    await machine().run(`run-parts /etc/letsencrypt/renewal-hooks/deploy; kill -HUP ${servingPid}`)
    await machine().until(`cd ${live}; ${curl} https://repo.example.com/health/ready`)
    expect(await machine().nodePid()).toBe(servingPid)
    await machine().run('rm -r /etc/letsencrypt')
    const { output: advice } = await machine().try('aether status', USER)
    expect(advice).toContain('export AETHER_SERVER=https://repo.example.com')
    // The name does not resolve on the machine, and no CA has signed the certificate.
    expect(await machine().run(RESOLVE, USER)).toContain('<artifactId>first</artifactId>')

    const [setUpBackups] = manualBlocks('operate/backup.md', 'Backup and restore', 'sh')
    const pid = await machine().nodePid()
    const output = await machine().run(setUpBackups, USER)
    const { backups } = JSON.parse(await machine().run('aether backup list /mnt/backup --json'))
    expect(output).toContain(backups[0].id)
    expect(output).toContain('/etc/aether/backup.key')
    expect(await machine().nodePid()).toBe(pid)
    await machine().run('sudo aether backup create /mnt/backup', USER)
    expect(await machine().run('aether backup verify /mnt/backup')).not.toContain('--key')
    expect(await machine().run('find /mnt/backup /etc/aether/backup.key ! -user aether')).toBe('')
    // A directory with other content keeps its owner.
    expect((await machine().try('aether backup setup /var')).code).toBe(1)
    expect(await machine().run('stat -c %U /var')).toBe('root')
  })

  test('an application and the artifacts are back after a reboot', async () => {
    await runApplication(machine())
    await machine().reboot()
    await machine().until(ASK_APPLICATION)
    applicationPid = await machine().run(ASK_APPLICATION)
    expect(await machine().run(RESOLVE)).toContain('<artifactId>first</artifactId>')
  })

  test('an upgrade restarts a standalone node, unless its settings are wrong', async () => {
    const settings = readSettings(machine())
    const key = await machine().run('cat /etc/aether/encryption.key')
    const pid = await machine().nodePid()
    const reinstall = `apt-get install --reinstall /home/${USER}/${basename(deb)}`
    machine().write('/etc/aether/aether.toml', `prot = 1\n${settings}`)
    expect(await machine().run(reinstall)).toMatch(/prot.*sudo aether cluster rolling-restart/s)
    expect(await machine().nodePid()).toBe(pid)

    machine().write('/etc/aether/aether.toml', settings)
    expect(await machine().run(reinstall)).toContain('sudo aether doctor')
    expect([0, pid]).not.toContain(await machine().nodePid())
    expect(readSettings(machine())).toBe(settings)
    expect(await machine().run('cat /etc/aether/encryption.key')).toBe(key)
    expect(await machine().run(ASK_APPLICATION)).toBe(applicationPid)
  })

  test('a cluster member keeps working after an upgrade, until a rolling restart', async () => {
    await machine().run('aether cluster init --advertise 127.0.0.1; systemctl restart aether')
    const pid = await machine().nodePid()
    const output = await machine().install(await testPackage('nextDeb'))
    expect(output).toContain('sudo aether cluster rolling-restart')
    expect(await machine().nodePid()).toBe(pid)
    machine().write('/etc/hosts', '127.0.0.1 localhost machine repo.example.com\n')
    expect(await runningVersion(machine())).toBe(VERSION)

    // The node has not loaded its client for upstreams yet, and that file is gone. The application
    // is the upstream.
    await machine().run('aether repo add own --url http://127.0.0.1:8000/hello/')
    const token = '$(cat /etc/aether/admin.token)'
    const proxied = 'https://repo.example.com/repository/own/org/lib/lib/1/lib-1.txt'
    expect(await machine().run(`curl -fsSk -u :${token} ${proxied}`)).toBe(applicationPid)

    await machine().run('aether cluster rolling-restart')
    expect(await runningVersion(machine())).toBe(NEXT_VERSION)
    expect(await machine().run(ASK_APPLICATION)).toBe(applicationPid)
  })

  test('a removal stops everything, and a new installation finds the data', async () => {
    const settings = readSettings(machine())
    expect(await machine().run('apt-get remove aether')).toContain('kept')
    expect(await machine().run(LIST_PROCESSES)).toBe('')
    expect(await machine().run('find /usr /etc/systemd -name "aether*"')).toBe('')

    expect(await machine().install(await testPackage('nextDeb'))).not.toContain('sudo systemctl')
    expect(await machine().run('systemctl is-active aether')).toBe('active')
    expect(readSettings(machine())).toBe(settings)
    expect(await machine().run(RESOLVE)).toContain('<artifactId>first</artifactId>')
  })

  test('a purge says what it leaves, and how to delete that', async () => {
    const output = await machine().run('apt-get purge aether')
    expect(await machine().run(LIST_PROCESSES)).toBe('')
    const kept = ['/var/lib/aether/engine', '/etc/aether/encryption.key']
    expect(kept.filter((path) => existsSync(machine().path(path)))).toEqual(kept)
    await machine().run(/sudo rm .*/.exec(output)![0].trim(), USER)
    expect(await machine().run('find /usr /etc /var/lib -name "aether*"')).toBe('')
  })
})
